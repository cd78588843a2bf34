import type { StepContext } from './context.ts'
import { settleLease } from './leases.ts'
import type { LeaseRecord, TaskRecord } from './state.ts'
import { groupVotes, type Leases, type LeasesByStage, leasesByStage, outstandingLeases } from './votes.ts'

/** Tries to start a dispute once all of the task's replicas are revealed. Returns whether a dispute is now in progress. */
export function awaitOrStartDispute(
  ctx: StepContext,
  index: number,
  task: TaskRecord,
  stages: LeasesByStage,
): boolean {
  if (typeof task.dispute === 'object') return true
  return outstandingLeases(stages).length === 0 && startDispute(ctx, index, task, stages.revealed)
}

/** Starts a dispute between two different results of a task. Returns false if their nodes cannot take part. */
export function startDispute(ctx: StepContext, index: number, task: TaskRecord, revealed: Leases): boolean {
  const { config, nodes } = ctx.state
  if (config.disputes === undefined || task.dispute !== undefined) return false
  // A node that resumed from one other node's checkpoint may have signed a result that its own trace refutes.
  if (task.checkpoint !== undefined) return false
  const canDispute = ({ node, isSettled, isResumed }: LeaseRecord): boolean | undefined =>
    !isSettled && !isResumed && nodes[node]?.present && nodes[node].features?.includes('disputes')
  const [one, other] = groupVotes(revealed).flatMap((group) => group.find(canDispute) ?? [])
  if (one === undefined || other === undefined) return false
  const leases = [one.id, other.id] as const
  task.dispute = leases
  ctx.changes.add(`task/${index}`)
  ctx.effects.push({ type: 'dispute', task: index, leases })
  return true
}

/** Discards the votes of nodes that are proven to have cheated, and ends the disputes about those votes. */
export function discardCheaterVotes(ctx: StepContext, index: number, task: TaskRecord): void {
  for (const lease of leasesByStage(ctx.state, task).revealed) {
    const node = ctx.state.nodes[lease.node]
    // With a referee, every accusation is proven.
    if (!(ctx.state.config.referee === undefined ? node?.isProven : node?.accused)) continue
    if (typeof task.dispute === 'object' && task.dispute.includes(lease.id)) {
      delete task.dispute
      ctx.changes.add(`task/${index}`)
    }
    settleLease(ctx, lease, 'cancelled')
  }
}
