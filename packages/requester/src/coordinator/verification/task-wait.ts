import type { StepContext } from '../state/context.ts'
import { findSoleQuorumEngine } from '../state/engines.ts'
import { isWithReferee, mayUseReferee } from '../state/referee-budget.ts'
import type { OpenTask } from '../state/task.ts'
import { leasesByStage } from '../state/votes.ts'
import type { TaskWait } from '../state/waits.ts'
import { isAwaitingChecker } from './checks.ts'
import { isProvisional } from './provisional.ts'
import { judgeFailure } from './rules/failure.ts'
import { type Action, createEvaluation, type Evaluation } from './rules/rule.ts'
import { judgeTask } from './rules/task.ts'

interface NamedWait {
  readonly on: TaskWait
  /** The rule that makes the task wait, if one does. */
  readonly rule?: string
}

/** Returns what the decision on an open task waits for. Changes nothing. */
export function findTaskWait(ctx: StepContext, task: OpenTask): NamedWait {
  const { state } = ctx
  if (task.replication.kind === 'single')
    return { on: isProvisional(state, task) ? 'confirmation' : 'replicas' }
  const facts = createEvaluation(ctx, task, leasesByStage(state, task))
  let wantsReferee = false
  const observe = (action: Action): void => {
    wantsReferee ||= typeof action !== 'string' && mayUseReferee(state, task, action.referee)
  }
  const ofVotes = ctx.verification.arbiter.runsTasks ? judgeTask(facts, observe) : undefined
  const verdict =
    ofVotes && ofVotes.kind !== 'no-quorum' ? ofVotes : (judgeFailure(ctx, task, observe) ?? ofVotes)
  const rule = verdict?.rule !== undefined && { rule: verdict.rule }
  if (verdict?.kind === 'accepted' || verdict?.kind === 'undecidable') return { on: 'decision', ...rule }
  const on = verdict?.kind === 'waiting' ? verdict.on : wantsReferee ? 'referee' : findWaitForVotes(facts)
  return { on: on === 'referee' && !isWithReferee(state, task.index) ? 'referee-queue' : on, ...rule }
}

function findWaitForVotes({ state: { config }, task, stages }: Evaluation): TaskWait {
  if (task.dispute.kind === 'running') return 'bisection'
  if (config.check !== undefined && stages.revealed.some(isAwaitingChecker)) return 'checker'
  return findSoleQuorumEngine(config, stages.revealed) === null ? 'replicas' : 'other-engine'
}
