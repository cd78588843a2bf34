import { requestReplicas } from '../../leases/replicas.ts'
import { requestReveal } from '../../leases/reveals.ts'
import type { Arbiter, StepContext } from '../../state/context.ts'
import type { LeaseRecord } from '../../state/state.ts'
import type { AcceptedTask, OpenTask } from '../../state/task.ts'
import { updateCampaign } from '../../state/updates.ts'
import { leasesByStage } from '../../state/votes.ts'
import { decideByChecker, isAwaitingChecker, requestCheck } from '../checks.ts'
import { acceptResult, creditAnswer, markUndecidable, rejectAnswer, settleAcceptedTask } from '../decision.ts'

/** Decides by the verdicts of the campaign's checker. */
export const CHECKER_ARBITER: Arbiter = {
  runsTasks: false,
  decide: evaluateChecked,
  settle: (ctx, task) => settleAcceptedTask(ctx, task, { onDifferent: settleByVerdict }),
  onRevealed: requestCheck,
}

/** Evaluates a task of a campaign with a checker, where each result is revealed without waiting for others. */
function evaluateChecked(ctx: StepContext, task: OpenTask): void {
  const stages = leasesByStage(ctx.state, task)
  for (const lease of stages.committed) requestReveal(ctx, lease)
  const next = decideByChecker(ctx.state, stages.revealed)
  if (next.kind === 'accepted') {
    const checked = next.winners[0]?.check?.verdict === 'right'
    if (checked && !ctx.state.isCheckerProven) updateCampaign(ctx, { isCheckerProven: true })
    acceptResult(ctx, task, next.winners, checked ? { checked } : {})
  } else if (next.kind === 'undecidable') markUndecidable(ctx, task, next.reason)
  else requestReplicas(ctx, task, next.wanted)
}

/** A task with a checker may have several correct results. */
function settleByVerdict(ctx: StepContext, task: AcceptedTask, lease: LeaseRecord): void {
  if (lease.check?.verdict === 'right') creditAnswer(ctx, task, lease)
  else if (!isAwaitingChecker(lease)) rejectAnswer(ctx, task, lease)
}
