import type { StepContext } from '../state/context.ts'
import { findSoleQuorumEngine } from '../state/engines.ts'
import type { OpenTask } from '../state/task.ts'
import { updateTask } from '../state/updates.ts'
import { countMissingReplicas, groupVotes, type LeasesByStage, outstandingLeases } from '../state/votes.ts'

/** Raises the number of nodes that should compute the task, and queues the task for assignment if it now has too few. */
export function requestReplicas(ctx: StepContext, task: OpenTask, wanted: number): void {
  const { state } = ctx
  if (wanted > task.wanted) updateTask(ctx, task, { wanted })
  if (countMissingReplicas(state, task) > 0) state.retry.add(task.index)
}

/** The number of replicas that a task needs for f+1 equal votes. */
export function replicaCountForQuorum(ctx: StepContext, task: OpenTask, stages: LeasesByStage): number {
  const { config } = ctx.state
  const best = groupVotes(stages.revealed)[0]?.length ?? 0
  // The next replica may go to an own node again, whose vote suffices.
  if (best === 0 && task.wanted <= config.f) return 0
  const awaited = outstandingLeases(stages)
  const alone = findSoleQuorumEngine(config, stages.revealed)
  // Only a replica on another engine can help.
  if (alone !== null) return awaited.every(({ engine }) => engine === alone) ? task.leases.length + 1 : 0
  return awaited.length === 0 ? stages.revealed.length + config.f + 1 - best : 0
}

/** The number of replicas beyond which a task is undecidable. */
export function maxReplicas({ state: { config } }: StepContext): number {
  return config.policy.voteFactor * (2 * config.f + 1)
}

/** Assigns the replica that was held back. */
export function releaseLastReplica(ctx: StepContext, task: OpenTask): void {
  updateTask(ctx, task, { replication: { kind: 'released' } })
  requestReplicas(ctx, task, task.wanted + 1)
}
