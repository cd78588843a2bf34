import type { NodeId } from '@askee/core'
import { CHECKER_ARBITER } from '../arbiters/checker.ts'
import { assignNewTasks, assignRetries, createPool, startTogether } from '../assignment.ts'
import { findSuspectNodes, isCheckerRejectingAll } from '../checks.ts'
import type { StepContext, VerificationPolicy } from '../context.ts'
import { isCredible } from '../credibility.ts'
import type { EventOf } from '../events.ts'
import type { CoordinatorConfig } from '../state.ts'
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
