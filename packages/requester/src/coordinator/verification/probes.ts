import type { Milliseconds } from '@askee/core'
import { typicalTurnaround } from '../leases/lateness.ts'
import { issueLease } from '../leases/leases.ts'
import { isNodeAvailable } from '../leases/pool.ts'
import type { StepContext } from '../state/context.ts'
import { SeededIdGenerator } from '../state/entropy.ts'
import type { TaskRecord } from '../state/task.ts'
import { updateLease } from '../state/updates.ts'
import type { Leases } from '../state/votes.ts'

/** Minimum time that a dispute waits for a probe. The wait must end, because false progress reports renew a lease for months. */
const MIN_PROBE_WAIT: Milliseconds = 600_000

/**
 * Gives each of these voters a probe: a task that the referee has already computed. A wrong answer to it is as conclusive as a
 * referee run, so one run can expose any number of nodes that invent their results.
 *
 * A probe is not listed in its task's `leases`, because one task may have thousands.
 * @returns whether some voter has an unanswered probe that is not overdue
 */
export function probeVoters(ctx: StepContext, votes: Leases): boolean {
  const { state, now } = ctx
  const { probeTask } = state.referee
  for (const vote of votes) {
    const node = state.nodes[vote.node]
    if (probeTask === undefined || node === undefined || node.hasPassedProbe) continue
    if (state.leases.ofNode(node.id).some(({ isProbe }) => isProbe)) continue
    if (
      !vote.hasCausedProbe &&
      !state.isHeld &&
      isNodeAvailable(state, node, now) &&
      node.inFlight < node.queue
    ) {
      const id = new SeededIdGenerator(`${state.config.referee?.secret}/probe/${vote.id}/${now}`).leaseId()
      issueLease(ctx, id, state.tasks[probeTask] as TaskRecord, node, { isAuditor: true, isProbe: true })
      updateLease(ctx, vote, { hasCausedProbe: true })
    }
  }
  return awaitsProbe(ctx, votes)
}

/** Whether one of these voters has an unanswered probe that is not overdue. */
export function awaitsProbe({ state, now }: StepContext, votes: Leases): boolean {
  const wait = Math.max(MIN_PROBE_WAIT, state.config.policy.stragglerFactor * (typicalTurnaround(state) ?? 0))
  return votes.some(({ node }) => {
    if (state.nodes[node]?.hasPassedProbe) return false
    const probe = state.leases.ofNode(node).find(({ isProbe }) => isProbe)
    return probe !== undefined && now - probe.issued < wait
  })
}
