import { settleLease } from '../leases/leases.ts'
import type { StepContext } from '../state/context.ts'
import { CREDIBILITY, credibilityOf } from '../state/credibility.ts'
import type { CoordinatorState, LeaseRecord } from '../state/state.ts'
import { disputingLeasesOf, NO_DISPUTE, type OpenTask, type TaskRecord } from '../state/task.ts'
import type { DisputingLeasePair } from '../state/types.ts'
import { updateTask } from '../state/updates.ts'
import {
  groupVotes,
  type Leases,
  type LeasesByStage,
  leasesByStage,
  outstandingLeases,
} from '../state/votes.ts'

/** Tries to start a dispute once all of the task's replicas are revealed. Returns whether a dispute is now in progress. */
export function awaitOrStartDispute(ctx: StepContext, task: OpenTask, stages: LeasesByStage): boolean {
  if (task.dispute.kind === 'running') return true
  return outstandingLeases(stages).length === 0 && startDispute(ctx, task, stages.revealed)
}

/** Starts a dispute between two different results of a task. Returns false if their nodes cannot take part. */
export function startDispute(ctx: StepContext, task: OpenTask, revealed: Leases): boolean {
  const leases = findDisputants(ctx.state, task, revealed)
  if (leases === undefined) return false
  updateTask(ctx, task, { dispute: { kind: 'running', leases } })
  ctx.effects.push({ type: 'dispute', task: task.index, leases })
  return true
}

/** Returns two leases with different results whose nodes can compare their traces. */
export function findDisputants(
  { config, nodes }: CoordinatorState,
  task: OpenTask,
  revealed: Leases,
): DisputingLeasePair | undefined {
  if (config.disputes === undefined || task.dispute.kind !== 'none') return undefined
  const canDispute = ({ node, isSettled, isResumed }: LeaseRecord): boolean | undefined =>
    !isSettled && !isResumed && nodes[node]?.present && nodes[node].features?.includes('disputes')
  const [one, other] = groupVotes(revealed).flatMap((group) => group.find(canDispute) ?? [])
  return one && other && [one.id, other.id]
}

/** Discards the votes of nodes that are refuted. Without a referee, only a fraud proof refutes a vote. */
export function discardRefutedVotes(ctx: StepContext, task: TaskRecord): void {
  for (const lease of leasesByStage(ctx.state, task).revealed) {
    const node = ctx.state.nodes[lease.node]
    if (ctx.verification.arbiter.runsTasks ? credibilityOf(node) === CREDIBILITY.refuted : node?.isProven)
      discardVote(ctx, lease)
  }
}

/** Removes an answer without credit, and ends any dispute about it. */
export function discardVote(ctx: StepContext, lease: LeaseRecord): void {
  const task = ctx.state.tasks[lease.task]
  if (task?.status === 'open' && disputingLeasesOf(task)?.includes(lease.id))
    updateTask(ctx, task, { dispute: NO_DISPUTE })
  settleLease(ctx, lease, 'cancelled')
}
