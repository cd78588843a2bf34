import { settleLease } from '../src/coordinator/leases/leases.ts'
import type { StepContext } from '../src/coordinator/state/context.ts'
import type { TaskRecord } from '../src/coordinator/state/task.ts'
import { disputingLeasesOf, NO_DISPUTE } from '../src/coordinator/state/task.ts'
import { updateTask } from '../src/coordinator/state/updates.ts'
import { leasesByStage } from '../src/coordinator/state/votes.ts'

export * from '../src/coordinator/verification/disputes.ts'

/** @deprecated Use `discardRefutedVotes`. */
export function discardCheaterVotes(ctx: StepContext, task: TaskRecord, proof: 'accused' | 'isProven'): void {
  for (const lease of leasesByStage(ctx.state, task).revealed) {
    if (!ctx.state.nodes[lease.node]?.[proof]) continue
    if (task.status === 'open' && disputingLeasesOf(task)?.includes(lease.id))
      updateTask(ctx, task, { dispute: NO_DISPUTE })
    settleLease(ctx, lease, 'cancelled')
  }
}
