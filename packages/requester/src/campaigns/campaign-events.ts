import { taskIdOf } from '@askee/compute-protocol/task-id'
import type { CampaignId } from '@askee/core'
import type { Accusation, CampaignEvent } from '../api.ts'
import type { CoordinatorEffect } from '../coordinator/state/events.ts'
import type { AccusationRecord } from '../coordinator/state/state.ts'

/** Converts an effect to a public campaign event, or returns undefined if the effect is internal. */
export function toCampaignEvent(
  campaign: CampaignId,
  effect: CoordinatorEffect,
  accusation: (record: AccusationRecord) => Accusation,
): CampaignEvent | undefined {
  switch (effect.type) {
    case 'registered':
      return { type: 'offer', campaign, node: effect.node }
    case 'assign':
      return { type: 'assigned', campaign, task: taskIdOf(campaign, effect.task), node: effect.node }
    case 'committed':
      return { type: 'committed', campaign, task: taskIdOf(campaign, effect.task), node: effect.node }
    case 'accepted':
    case 'reopened':
      return { type: effect.type, campaign, task: taskIdOf(campaign, effect.task) }
    case 'undecidable':
      return { type: 'undecidable', campaign, task: taskIdOf(campaign, effect.task), reason: effect.reason }
    case 'judged':
      // A dissenting node is reported by the more detailed `accused` event.
      return effect.verdict === 'agreed' ? { type: 'agreed', campaign, node: effect.node } : undefined
    case 'probe-passed':
      return { type: 'agreed', campaign, node: effect.node, isProbe: true }
    case 'accused':
      return { type: 'accused', campaign, accusation: accusation(effect.accusation) }
    case 'lease-lost': {
      const { node, reason } = effect
      return { type: 'lease-lost', campaign, task: taskIdOf(campaign, effect.task), node, reason }
    }
    case 'finished':
      return { type: 'finished', campaign }
    default:
      return undefined
  }
}
