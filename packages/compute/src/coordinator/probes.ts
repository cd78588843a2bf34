import type { StepContext } from './context.ts'
import { SeededIdGenerator } from './entropy.ts'
import { issueLease } from './leases.ts'
import { isNodeAvailable } from './pool.ts'
import type { TaskRecord } from './task.ts'
import { updateLease } from './updates.ts'
import type { Leases } from './votes.ts'

/**
 * Gives each of these voters a probe: a task that the referee has already computed. A wrong answer to it is as conclusive as a
 * referee run, so one run can expose any number of nodes that invent their results.
 *
 * A probe is not listed in its task's `leases`, because one task may have thousands.
 * @returns whether some voter has a probe that it has not answered yet
 */
export function probeVoters(ctx: StepContext, votes: Leases): boolean {
  const { state, now } = ctx
  const { probeTask } = state.referee
  let isPending = false
  for (const vote of votes) {
    const node = state.nodes[vote.node]
    if (probeTask === undefined || node === undefined || node.hasPassedProbe) continue
    if (state.leases.ofNode(node.id).some(({ isProbe }) => isProbe)) isPending = true
    else if (!vote.hasCausedProbe && isNodeAvailable(state, node, now) && node.inFlight < node.queue) {
      const id = new SeededIdGenerator(`${state.config.referee?.secret}/probe/${vote.id}/${now}`).leaseId()
      issueLease(ctx, id, state.tasks[probeTask] as TaskRecord, node, { isAuditor: true, isProbe: true })
      updateLease(ctx, vote, { hasCausedProbe: true })
      isPending = true
    }
  }
  return isPending
}
