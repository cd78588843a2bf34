import { settleLease } from './leases/leases.ts'
import { describeVolunteerShortage } from './leases/shortage.ts'
import type { StepContext } from './state/context.ts'
import { CANCELLED_REASON, DEADLINE_PASSED_REASON } from './state/state.ts'
import type { OpenTask } from './state/task.ts'
import { updateCampaign } from './state/updates.ts'
import { markUndecidable } from './verification/decision.ts'
import {
  acceptUnreplicatedResults,
  findConfirmedUnreplicatedLeases,
  isProvisional,
} from './verification/provisional.ts'
import { reopenSuspectResults } from './verification/review.ts'

/** Ends all undecided tasks because the deadline has passed. */
export function expireCampaign(ctx: StepContext): void {
  endAll(ctx, (task) => {
    if (isProvisional(ctx.state, task))
      return `${DEADLINE_PASSED_REASON}: nobody checked the one answer in time`
    const shortage = describeVolunteerShortage(ctx, task)
    return shortage === null ? DEADLINE_PASSED_REASON : `${DEADLINE_PASSED_REASON}: ${shortage}`
  })
}

/** Cancels the campaign and keeps its accepted results. Does nothing if every task is already decided. */
export function cancelCampaign(ctx: StepContext, reason: string): void {
  const { state } = ctx
  if (state.phase !== 'running' || state.open === 0) return
  updateCampaign(ctx, { cancelled: reason })
  endAll(ctx, () => `${CANCELLED_REASON}: ${reason}`)
}

function endAll(ctx: StepContext, reasonOf: (task: OpenTask) => string): void {
  const { state } = ctx
  acceptUnreplicatedResults(ctx, findConfirmedUnreplicatedLeases(state))
  reopenSuspectResults(ctx, Number.POSITIVE_INFINITY)
  for (const before of state.tasks) {
    if (before.status === 'open') ctx.verification.arbiter.salvage?.(ctx, before)
    const task = state.tasks[before.index]
    if (task?.status === 'open') markUndecidable(ctx, task, reasonOf(task))
  }
  updateCampaign(ctx, { nextFresh: state.config.count })
  // Outstanding reveals for decided tasks are abandoned, without blame or credit.
  for (const lease of [...state.leases.values()]) settleLease(ctx, lease, 'cancelled')
}
