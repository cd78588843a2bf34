import type { StepContext } from '../state/context.ts'
import type { OpenTask } from '../state/task.ts'
import { runAction } from './actions.ts'
import { markUndecidable } from './decision.ts'
import { judgeFailure } from './rules/failure.ts'

/** Ends a task whose failure is established, or asks the referee to run it. */
export function reviewFailures(ctx: StepContext, task: OpenTask): void {
  const verdict = judgeFailure(ctx, task, runAction)
  if (verdict?.kind === 'undecidable') markUndecidable(ctx, task, verdict.reason)
}
