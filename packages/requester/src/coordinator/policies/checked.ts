import type { NodeId } from '@askee/core'
import { assignNewTasks, assignRetries, createPool, startTogether } from '../placement/assignment.ts'
import type { StepContext, VerificationPolicy } from '../state/context.ts'
import { isCredible } from '../state/credibility.ts'
import type { EventOf } from '../state/events.ts'
import type { CoordinatorConfig } from '../state/state.ts'
import { CHECKER_ARBITER } from '../verification/arbiters/checker.ts'
import { findSuspectNodes, isCheckerRejectingAll } from '../verification/checks.ts'
import { limitUntrustedNodes } from './untrusted-nodes.ts'
import { planReplicas } from './voting.ts'

/** Each task gets one replica, whose result the campaign's checker verifies. */
export function createCheckedPolicy(config: CoordinatorConfig): VerificationPolicy {
  // A checker catches the wrong result of a forged checkpoint, but would blame the honest node that resumed from it.
  const checkpointQuorum = Math.max(config.f + 1, 2)
  return { plan: { ...planReplicas(config, 1), checkpointQuorum }, arbiter: CHECKER_ARBITER, assign }
}

function assign(ctx: StepContext, event: EventOf<'assign'>): void {
  const { state } = ctx
  const pool = createPool(ctx, event)
  if (pool === null) return
  // A node with a result that passed the checker may have more tasks at a time.
  const isTrusted = (node: NodeId): boolean => isCredible(state.nodes[node])
  pool.rules = { ...limitUntrustedNodes(state.leases.values(), isTrusted), suspects: findSuspectNodes(state) }
  assignRetries(ctx, pool)
  if (!isCheckerRejectingAll(state)) assignNewTasks(ctx, pool, startTogether(ctx, pool))
}
