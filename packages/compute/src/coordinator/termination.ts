import type { StepContext } from './context.ts'
import { acceptResult, acceptUnreplicatedResults, markUndecidable } from './decision.ts'
import { discardCheaterVotes } from './disputes.ts'
import { settleLease } from './leases.ts'
import { findConfirmedUnreplicatedLeases, isProvisional } from './provisional.ts'
import { findUnanimousQuorum } from './refereed-decision.ts'
import { reopenSuspectResults } from './review.ts'
import { describeVolunteerShortage } from './shortage.ts'
import { DEADLINE_PASSED_REASON, type TaskRecord } from './state.ts'

/** Ends all undecided tasks because the deadline has passed. */
export function expireCampaign(ctx: StepContext): void {
  endAll(ctx, (index, task) => {
    if (isProvisional(ctx.state, task))
      return `${DEADLINE_PASSED_REASON}: nobody checked the one answer in time`
    const shortage = describeVolunteerShortage(ctx, index, task)
    return shortage === null ? DEADLINE_PASSED_REASON : `${DEADLINE_PASSED_REASON}: ${shortage}`
  })
}

/** Cancels the campaign and keeps its accepted results. Does nothing if every task is already decided. */
export function cancelCampaign(ctx: StepContext, reason: string): void {
  const { state } = ctx
  if (state.phase !== 'running' || state.open === 0) return
  state.cancelled = reason
  endAll(ctx, () => `cancelled by its requester: ${reason}`)
}

function endAll(ctx: StepContext, reasonOf: (index: number, task: TaskRecord) => string): void {
  const { state } = ctx
  acceptUnreplicatedResults(ctx, findConfirmedUnreplicatedLeases(state))
  reopenSuspectResults(ctx, Number.POSITIVE_INFINITY)
  state.tasks.forEach((task, index) => {
    if (task.outcome === null && state.config.referee !== undefined) {
      // A result that only awaits its audit is kept. One that rests on a liar is withdrawn.
      discardCheaterVotes(ctx, index, task)
      const votes = findUnanimousQuorum(state, task)
      if (votes !== undefined) acceptResult(ctx, index, task, votes)
    }
    if (task.outcome === null) markUndecidable(ctx, index, reasonOf(index, task))
  })
  state.nextFresh = state.config.count
  // Outstanding reveals for decided tasks are abandoned, without blame or credit.
  for (const lease of [...state.leases.values()]) settleLease(ctx, lease, 'cancelled')
  ctx.changes.add('campaign')
}
