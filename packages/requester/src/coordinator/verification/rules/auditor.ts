import { usualTime } from '../../leases/lateness.ts'
import { isReconnecting } from '../../leases/outages.ts'
import { hasWaitedForVolunteers, isPassedOnOften, lacksVolunteers } from '../../leases/patience.ts'
import { maxReplicas } from '../../leases/replicas.ts'
import { isResultInDoubt } from '../../state/credibility.ts'
import { canRefereeRun, isRefereeBusy, isRefereeUnable } from '../../state/referee-budget.ts'
import { MIN_LATENESS } from '../../state/timing.ts'
import { RELAXED_AUDIT_INTERVAL } from '../own-nodes.ts'
import { MIN_REPEATED, mayRepeat } from '../repetitions.ts'
import { type Evaluation, type RuleList, waitFor } from './rule.ts'

const NO_AUDITOR_RULES: RuleList = {
  title: 'No volunteer can audit',
  rules: [
    {
      name: 'auditors-reconnect',
      description: 'Volunteers may return after an outage, and the referee would not finish the task sooner.',
      when: ({ ctx, state, task }) =>
        isReconnecting(ctx) &&
        state.absent.size > 0 &&
        !(canRefereeRun(state, task) && usualTime(state) <= MIN_LATENESS),
      outcome: waitFor('reconnection'),
    },
    {
      name: 'own-machine-repeats',
      description: `The referee already runs a task of the job, and an own computer took at least ${MIN_REPEATED / 1000} s for the only answer. Another of its results was or is being compared, and this is not the one task in ${RELAXED_AUDIT_INTERVAL} that always needs another computer.`,
      // Its other CPUs stay free for other jobs, and for the audits that the machine cannot repeat.
      when: ({ ctx, state, task, stages }) =>
        canRefereeRun(state, task) && isRefereeBusy(state) && mayRepeat(ctx, task, stages.revealed),
      actions: ['start-repetition'],
      outcome: waitFor('repetition'),
    },
    {
      name: 'referee-busy',
      description: 'The referee is busy, so a volunteer that becomes available may be sooner.',
      when: (facts) => wouldQueue(facts) && !isFull(facts),
      actions: ['add-replica'],
    },
    {
      name: 'referee-audits',
      description: 'The referee can run the task.',
      when: ({ state, task }) => canRefereeRun(state, task),
      actions: [{ referee: 'missing-auditor' }],
      outcome: waitFor('referee'),
    },
    {
      name: 'unverifiable',
      description:
        'The task has reached its limit of replicas or of replacements, or no more volunteers are expected.',
      when: (facts) =>
        isFull(facts) || isPassedOnOften(facts.task) || hasWaitedForVolunteers(facts.ctx, facts.task),
      outcome: {
        kind: 'undecidable',
        reason: (facts) => `${describeProblem(facts)}, and ${describeReferee(facts)}`,
      },
    },
  ],
}

export const AUDITOR_RULES: RuleList = {
  title: 'The task needs an auditor',
  rules: [
    {
      name: 'no-auditor',
      description:
        'The task has reached its limit of replicas, or no timely volunteer has it or could take it.',
      when: lacksAuditor,
      list: NO_AUDITOR_RULES,
    },
    {
      name: 'volunteer-audits',
      description: 'Otherwise.',
      actions: ['add-replica'],
      outcome: waitFor('auditor'),
    },
  ],
}

export function lacksAuditor(facts: Evaluation): boolean {
  return isFull(facts) || lacksVolunteers(facts.ctx, facts.task)
}

function wouldQueue({ state, task }: Evaluation): boolean {
  return canRefereeRun(state, task) && isRefereeBusy(state, 'missing-auditor')
}

function isFull({ ctx, stages }: Evaluation): boolean {
  return stages.revealed.length >= maxReplicas(ctx)
}

function describeProblem({ state, task, stages, leading, second }: Evaluation): string {
  if (second.length > 0) return `${stages.revealed.length} answers do not all agree`
  return isResultInDoubt(state, task, leading)
    ? 'the volunteers that agree are not credible enough (askee volunteers)'
    : 'no volunteer audited the result'
}

function describeReferee({ state, task }: Evaluation): string {
  return isRefereeUnable(state, task)
    ? 'this computer could not run the task'
    : "the referee's budget is used up (--referee-budget)"
}
