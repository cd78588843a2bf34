import type { Context } from './context.ts'
import { acceptSingles, undecidable } from './decision.ts'
import { settleLease } from './leases.ts'
import { confirmedSingles, isProvisional } from './provisional.ts'
import { shortageOf } from './shortage.ts'
import { DEADLINE_PASSED, type TaskRecord } from './state.ts'

/** Ends all undecided tasks because the deadline has passed. */
export function expire(ctx: Context): void {
  endAll(ctx, (index, task) => {
    if (isProvisional(ctx.state, task)) return `${DEADLINE_PASSED}: nobody checked the one answer in time`
    const shortage = shortageOf(ctx, index, task)
    return shortage === null ? DEADLINE_PASSED : `${DEADLINE_PASSED}: ${shortage}`
  })
}

/** Cancels the campaign and keeps its accepted results. Does nothing if every task is already decided. */
export function cancel(ctx: Context, reason: string): void {
  const { state } = ctx
  if (state.phase !== 'running' || state.open === 0) return
  state.cancelled = reason
  endAll(ctx, () => `cancelled by its requester: ${reason}`)
}

function endAll(ctx: Context, reasonOf: (index: number, task: TaskRecord) => string): void {
  const { state } = ctx
  acceptSingles(ctx, confirmedSingles(state))
  state.tasks.forEach((task, index) => {
    if (task.outcome === null) undecidable(ctx, index, reasonOf(index, task))
  })
  state.nextFresh = state.config.count
  // Outstanding reveals for decided tasks are abandoned, without blame or credit.
  for (const lease of [...state.leases.values()]) settleLease(ctx, lease, 'cancelled')
  ctx.changes.add('campaign')
}
