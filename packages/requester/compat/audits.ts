import type { StepContext } from '../src/coordinator/state/context.ts'
import type { CoordinatorState } from '../src/coordinator/state/state.ts'
import type { AcceptedVoteRecord, OpenTask } from '../src/coordinator/state/task.ts'
import { requestReferee } from '../src/coordinator/verification/referee.ts'
import { areAllReadmitted } from './notices.ts'
import { hasOwnVote } from './own-nodes.ts'

export * from '../src/coordinator/verification/audits.ts'

/** @deprecated Use `requestReferee`. */
export function auditByReferee(ctx: StepContext, task: OpenTask): void {
  requestReferee(ctx, task, 'missing-auditor')
}

/** @deprecated Use `isResultInDoubt`. */
export function mustRecomputeResult(
  { nodes, referee, accusations, config }: CoordinatorState,
  witnesses: readonly AcceptedVoteRecord[],
): boolean {
  if (witnesses.some(({ node }) => nodes[node]?.accused)) return true
  if (areAllReadmitted(nodes, witnesses)) return true
  if (hasOwnVote({ nodes }, witnesses)) return false
  // A node that resumed from a checkpoint vouches only for the part after it, and f+1 liars can forge a checkpoint.
  const mayBeForged = referee.hasConspiracy || accusations.length > config.f
  const undoubted = witnesses.filter(({ node }) => !nodes[node]?.isDoubted)
  const credible = undoubted.filter(({ isResumed }) => !(isResumed && mayBeForged))
  if (undoubted.length > config.f && credible.some(({ isAuditor }) => isAuditor)) return false
  return referee.hasConspiracy === true || credible.length < witnesses.length
}
