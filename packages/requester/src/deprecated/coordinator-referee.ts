import type { StepContext } from '../coordinator/state/context.ts'
import { isRefereeBusy } from '../coordinator/state/referee-budget.ts'
import { updateReferee } from '../coordinator/state/updates.ts'

export * from '../coordinator/state/referee-budget.ts'
export * from '../coordinator/verification/referee.ts'

/** @deprecated Use `requestReferee`, which checks the budget. */
export function startRefereeRun(ctx: StepContext, task: number): void {
  if (isRefereeBusy(ctx.state)) return
  updateReferee(ctx, { running: { task } })
  ctx.effects.push({ type: 'referee', task })
}
