import type { Milliseconds } from '@askee/core'
import { hasWaitedForVolunteers } from '../../leases/patience.ts'
import { maxReplicas } from '../../leases/replicas.ts'
import { meetsEnginePolicy } from '../../state/engines.ts'
import { isRefereeBusy, isRefereeUnable, mayUseReferee, refereeBudget } from '../../state/referee-budget.ts'
import { groupVotes, longestTimeToCommit } from '../../state/votes.ts'
import { countDecidingReplicas, tallyCredibleVotes } from '../backlog.ts'
import { findDisputants } from '../disputes.ts'
import { awaitsProbe } from '../probes.ts'
import { AUDITOR_RULES } from './auditor.ts'
import { type Evaluation, type RuleList, waitFor } from './rule.ts'

/** Only tasks that take at least this long are disputed by comparing execution traces. Rerunning a shorter task is cheaper. */
const MIN_BISECTED: Milliseconds = 30_000

const OVERLOAD_RULES: RuleList = {
  title: 'The referee is overloaded',
  rules: [
    {
      name: 'probes-running',
      description: 'A voter has a probe that is not overdue. Probes expose a side that invents its answers.',
      when: ({ ctx, stages }) => awaitsProbe(ctx, stages.revealed),
      outcome: waitFor('probe'),
    },
    {
      name: 'outvoted-group',
      description: 'The next rule applies, and several of the outvoted answers are equal.',
      when: hasOutvotedGroup,
      actions: ['record-collusion'],
    },
    {
      name: 'credible-lead',
      description: 'One result leads by f+2 votes of volunteers that passed a probe and were never outvoted.',
      when: ({ state, stages }) => tallyCredibleVotes(state, stages.revealed).missing === 0,
      outcome: {
        kind: 'accepted',
        winners: ({ state, stages }) => tallyCredibleVotes(state, stages.revealed).winners,
      },
    },
    {
      name: 'lead-reachable',
      description: 'More volunteers could give it that lead within the limit of replicas.',
      when: ({ ctx, state, task, stages }) =>
        countDecidingReplicas(state, stages.revealed) <= maxReplicas(ctx) && task.stuckSince === null,
      actions: ['require-auditor', 'add-deciding-replicas'],
      outcome: waitFor('auditor'),
    },
  ],
}

export const DISAGREEMENT_RULES: RuleList = {
  title: 'The answers differ',
  rules: [
    {
      name: 'bisection',
      description: `Two of the voters can compare traces, and the task took ${MIN_BISECTED / 1000} s or the job's assurance prefers proofs.`,
      when: shouldBisect,
      actions: ['start-bisection'],
      outcome: waitFor('bisection'),
    },
    {
      name: 'overload',
      description:
        'There are more disputes than the referee can run in time, and it cannot start this one now.',
      when: ({ state, task }) =>
        state.referee.isOverloaded === true &&
        (!mayUseReferee(state, task, 'dispute') || isRefereeBusy(state)),
      actions: ['probe-voters'],
      list: OVERLOAD_RULES,
    },
    {
      name: 'referee-settles',
      description: "The referee's budget allows another dispute.",
      when: ({ state, task }) => mayUseReferee(state, task, 'dispute'),
      actions: [{ referee: 'dispute' }],
      outcome: waitFor('referee'),
    },
    {
      name: 'clear-majority',
      description:
        'A quorum leads by f+2 votes. One vote suffices if the referee is unable to run the task. Without any budget, f+1 and at least two suffice once no more volunteers are expected.',
      when: hasClearMajority,
      outcome: { kind: 'accepted', winners: ({ leading }) => leading },
    },
    { name: 'narrow-majority', description: 'Otherwise.', actions: ['require-auditor'], list: AUDITOR_RULES },
  ],
}

/** Bisection costs the requester one step and yields a proof for others, but both volunteers compute the task again. */
function shouldBisect({ state, task, stages: { revealed } }: Evaluation): boolean {
  const isPreferred = state.plan.prefersBisection || longestTimeToCommit(revealed) >= MIN_BISECTED
  return isPreferred && refereeBudget(state) > 0 && findDisputants(state, task, revealed) !== undefined
}

function hasOutvotedGroup({ state, stages }: Evaluation): boolean {
  const { winners, missing } = tallyCredibleVotes(state, stages.revealed)
  const outvoted = stages.revealed.filter((lease) => !winners.includes(lease))
  return missing === 0 && groupVotes(outvoted).some(({ length }) => length > 1)
}

function hasClearMajority({ ctx, state, task, leading, second }: Evaluation): boolean {
  const { config } = state
  // Colluders can exhaust the budget, so a bare majority is not enough then. They cannot make the requester's machine fail.
  // If no more votes will come, 2f+1 honest volunteers must prevail over f liars. Refusals never lower the margin.
  const isFinal = refereeBudget(state) === 0 && hasWaitedForVolunteers(ctx, task)
  const margin = isRefereeUnable(state, task) ? 1 : isFinal ? Math.max(2, config.f + 1) : config.f + 2
  const isClear = leading.length > config.f && leading.length - second.length >= margin
  return isClear && meetsEnginePolicy(config, leading)
}
