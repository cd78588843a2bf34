import { type CampaignId, type NodeId, type TaskId, utf8 } from '@askee/core'
import {
  createTrustBasedRouter,
  createTrustComponents,
  createTrustObserver,
  type TrustComponents,
} from '@askee/requester'
import { type CoordinatorEffect, toCampaignEvent } from '@askee/requester/machines'
import { createMemoryTrustStore } from '@askee/trust'
import type { Router } from '@askee/trust/routing'
import { type NodeEnvironment, START_TIME } from '../shared/world.ts'

export interface RequesterTrust extends TrustComponents {
  readonly routes: Router
  /** Updates trust from an effect of the coordinator. */
  observe(campaign: CampaignId, effect: CoordinatorEffect): void
}

/** Creates one requester's trust store, with the agent's real rules and an in-memory table. */
export function createRequesterTrust(world: Pick<NodeEnvironment, 'now'>): RequesterTrust {
  const trust = createMemoryTrustStore({ now: () => Math.floor(START_TIME + world.now) })
  // In the simulation, a signed document is represented by its signer's id.
  const signerOf = (document: Uint8Array): NodeId => Buffer.from(document).toString() as NodeId
  const observer = createTrustObserver(trust, { monotonic: () => world.now }, signerOf)
  return {
    ...createTrustComponents(trust),
    routes: createTrustBasedRouter(trust),
    observe(campaign, effect) {
      const event = toCampaignEvent(campaign, effect, (record) => ({
        ...record,
        task: `${campaign}/${record.task}` as TaskId,
        evidence: record.evidence.map(utf8),
      }))
      if (event !== undefined) observer(event)
    },
  }
}
