import {
  assignNewTasks,
  assignReplicas,
  assignRetries,
  assignToOwnNodes,
  createPool,
  type PlacingPolicy,
  type Pool,
  startTogether,
  type TaskStarter,
} from '../placement/assignment.ts'
import { findOverloadedNewcomers, shouldDeferLastReplica } from '../placement/auditors.ts'
import type { StepContext } from '../state/context.ts'
import type { CoordinatorConfig } from '../state/state.ts'
import { MAX_HOLD } from '../state/timing.ts'
import type { VerificationPlan } from '../state/types.ts'
import { updateTask } from '../state/updates.ts'
import { MAJORITY_ARBITER } from '../verification/arbiters/majority.ts'
import { REFEREE_ARBITER } from '../verification/arbiters/referee.ts'

/** The plan for giving each task this many replicas. */
export function planReplicas({ f }: CoordinatorConfig, replicas: number): VerificationPlan {
  return {
    replicas,
    expectedReplicas: replicas,
    checkpointQuorum: f + 1,
    auditRate: 0,
    awaitsStragglers: true,
    prefersBisection: false,
    trustsOwnNodes: false,
  }
}

/** The base of the policies that compare replicas. The referee settles disagreements if there is one, otherwise the majority. */
export function createVotingPolicy(config: CoordinatorConfig, plan: VerificationPlan): PlacingPolicy {
  const [arbiter, createStarter] =
    config.referee === undefined ? [MAJORITY_ARBITER, startTogether] : [REFEREE_ARBITER, startStaggered]
  return {
    plan,
    arbiter,
    previewRound: createStarter,
    assign(ctx, event) {
      if (ctx.state.nextFresh === config.count && ctx.state.retry.size === 0) return
      const pool = createPool(ctx, event)
      if (pool === null) return
      assignRetries(ctx, pool)
      assignToOwnNodes(ctx, pool)
      assignNewTasks(ctx, pool, createStarter(ctx, pool))
    },
  }
}

/** In a large campaign, holds back each task's last replica, and gives no new task to newcomers with many unconfirmed results. */
function startStaggered(ctx: StepContext, pool: Pool): TaskStarter {
  if (!shouldDeferLastReplica(ctx.state, pool.available)) return startTogether(ctx, pool)
  const overloaded = findOverloadedNewcomers(ctx, pool.withCapacity.filter(pool.isUnknown))
  if (overloaded.size > 0) pool.rules = { ...pool.rules, mayStart: (id) => !overloaded.has(id) }
  return holdLastReplica(ctx, pool)
}

/** Starts each task without its last replica, so that colluders must lie before they know who checks them. */
export function holdLastReplica(ctx: StepContext, pool: Pool): TaskStarter {
  // A long task's last replica would be released before any answer, and could not be buffered until then.
  const { computed, cpuTime } = ctx.state.referee
  if (computed > 0 && cpuTime / computed >= MAX_HOLD) return startTogether(ctx, pool)
  return {
    requiredNodes: ({ wanted }) => wanted - 1,
    start(task) {
      updateTask(ctx, task, { replication: { kind: 'held' }, wanted: task.wanted - 1 })
      assignReplicas(ctx, pool, task, task.wanted)
    },
  }
}
