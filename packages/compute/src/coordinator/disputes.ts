import type { StepContext } from './context.ts'
import { settleLease } from './leases.ts'
import type { CoordinatorState, LeaseRecord, TaskRecord } from './state.ts'
import { groupVotes, type LeasesByStage, leasesByStage } from './votes.ts'

/** Picks two leases with different results whose nodes support disputes. Returns undefined if there is no such pair. */
function disputantsOf(
  { config, nodes }: CoordinatorState,
  task: TaskRecord,
  groups: readonly (readonly LeaseRecord[])[],
): readonly [LeaseRecord, LeaseRecord] | undefined {
  if (config.disputes === undefined || task.dispute !== undefined) return undefined
  // A node that resumed from one other node's checkpoint may have signed a result that its own trace refutes.
  if (task.checkpoint !== undefined) return undefined
  const [one, other] = groups.flatMap((group) => {
    const able = group.find(({ node, isSettled, isResumed }) => {
      const { present, features } = nodes[node] ?? {}
      return !isSettled && !isResumed && present === true && features?.includes('disputes') === true
    })
    return able === undefined ? [] : [able]
  })
  return one === undefined || other === undefined ? undefined : [one, other]
}

/**
 * Returns whether the task must wait for a dispute. If all of the task's replicas are revealed, tries to start a dispute first.
 */
export function awaitOrStartDispute(
  ctx: StepContext,
  index: number,
  task: TaskRecord,
  stages: LeasesByStage,
): boolean {
  if (typeof task.dispute === 'object') return true
  return (
    stages.live.length + stages.committed.length + stages.asked.length === 0 &&
    startDispute(ctx, index, task, stages)
  )
}

/** Starts a dispute between two different results of a task. Returns false if their nodes cannot take part. */
export function startDispute(
  ctx: StepContext,
  index: number,
  task: TaskRecord,
  stages: LeasesByStage,
): boolean {
  const disputants = disputantsOf(ctx.state, task, groupVotes(stages.revealed))
  if (disputants === undefined) return false
  const leases = [disputants[0].id, disputants[1].id] as const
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
