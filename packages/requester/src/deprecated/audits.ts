import type { StepContext } from '../coordinator/state/context.ts'
import type { OpenTask } from '../coordinator/state/task.ts'
import { requestReferee } from '../coordinator/verification/referee.ts'

export * from '../coordinator/verification/audits.ts'

/** @deprecated Use `requestReferee`. */
export function auditByReferee(ctx: StepContext, task: OpenTask): void {
  requestReferee(ctx, task, 'missing-auditor')
}
