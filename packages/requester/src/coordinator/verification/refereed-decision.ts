import type { StepContext } from '../state/context.ts'
import { isResultInDoubt, quorumFor } from '../state/credibility.ts'
import { meetsEnginePolicy } from '../state/engines.ts'
import type { CoordinatorState, LeaseRecord } from '../state/state.ts'
import type { OpenTask } from '../state/task.ts'
import { groupVotes, type LeasesByStage, leasesByStage } from '../state/votes.ts'
import { runAction } from './actions.ts'
import { createEvaluation, type Verdict } from './rules/rule.ts'
import { judgeTask } from './rules/task.ts'

export type RefereedTaskAction = Verdict

/** Applies the rules for a task in a campaign with a referee, and carries out their actions. The caller closes the task. */
export function nextRefereedTaskAction(
  ctx: StepContext,
  task: OpenTask,
  stages: LeasesByStage,
): RefereedTaskAction {
  return judgeTask(createEvaluation(ctx, task, stages), runAction)
}

/** Returns the task's votes if they lack nothing but a random audit. Used when a campaign ends early. */
export function findUnanimousQuorum(state: CoordinatorState, task: OpenTask): LeaseRecord[] | undefined {
  const [votes, other] = groupVotes(leasesByStage(state, task).revealed)
  if (votes === undefined || other !== undefined || task.reference !== null) return undefined
  const isEnough = votes.length >= quorumFor(state, task, votes) && meetsEnginePolicy(state.config, votes)
  return isEnough && !isResultInDoubt(state, task, votes) ? votes : undefined
}
