import type { Timestamp } from '@askee/core'
import type { CampaignRouter } from '@askee/trust/routing'
import { classifyLeaseLoss, isBlamelessLoss, type LeaseLossCategory } from '../coordinator/state/blame.ts'
import type { CoordinatorEffect } from '../coordinator/state/events.ts'

/** The kinds of lease loss that lower a node's routing score. Each of them delays a task, even if the node is not at fault. */
const ROUTING_FAILURES: ReadonlySet<LeaseLossCategory> = new Set(['failure', 'strike', 'away'])

/** Reports lease assignments and outcomes to the campaign's router. */
export function reportLeasesToRouter(
  routes: CampaignRouter,
  effects: readonly CoordinatorEffect[],
  now: Timestamp,
): void {
  for (const effect of effects) {
    if (effect.type === 'assign') routes.handedOut(effect.lease, effect.node)
    else if (effect.type === 'committed') routes.answered(effect.lease, effect.node, effect.took)
    else if (effect.type === 'lease-lost') {
      if (ROUTING_FAILURES.has(classifyLeaseLoss(effect.reason)) && !isBlamelessLoss(effect.reason))
        routes.failed(effect.lease, now)
      else routes.returned(effect.lease)
    }
  }
}
