import type { NodeId } from '@askee/core'
import {
  assignNewTasks,
  assignRetries,
  createPool,
  type PlacingPolicy,
  type Pool,
  startTogether,
  type TaskStarter,
} from '../placement/assignment.ts'
import type { StepContext } from '../state/context.ts'
import { isCredible } from '../state/credibility.ts'
import type { EventOf } from '../state/events.ts'
import type { CoordinatorConfig } from '../state/state.ts'
import { CHECKER_ARBITER } from '../verification/arbiters/checker.ts'
import { findSuspectNodes, isCheckerRejectingAll } from '../verification/checks.ts'
import { limitUntrustedNodes } from './untrusted-nodes.ts'
import { planReplicas } from './voting.ts'

/** Each task gets one replica, whose result the campaign's checker verifies. */
export function createCheckedPolicy(config: CoordinatorConfig): PlacingPolicy {
  // A checker catches the wrong result of a forged checkpoint, but would blame the honest node that resumed from it.
  const checkpointQuorum = Math.max(config.f + 1, 2)
  return {
    plan: { ...planReplicas(config, 1), checkpointQuorum },
    arbiter: CHECKER_ARBITER,
    assign,
    previewRound: prepareRound,
  }
}

function assign(ctx: StepContext, event: EventOf<'assign'>): void {
  const pool = createPool(ctx, event)
  if (pool === null) return
  const starter = prepareRound(ctx, pool)
  assignRetries(ctx, pool)
  if (!isCheckerRejectingAll(ctx.state)) assignNewTasks(ctx, pool, starter)
}

function prepareRound(ctx: StepContext, pool: Pool): TaskStarter {
  const { state } = ctx
  // A node with a result that passed the checker may have more tasks at a time.
  const isTrusted = (node: NodeId): boolean => isCredible(state.nodes[node])
  pool.rules = { ...limitUntrustedNodes(state.leases.values(), isTrusted), suspects: findSuspectNodes(state) }
  return startTogether(ctx, pool)
}
