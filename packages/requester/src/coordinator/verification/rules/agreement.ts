import { hasAvailableNode } from '../../leases/reveals.ts'
import { isResultInDoubt, quorumFor } from '../../state/credibility.ts'
import { canRefereeRun, isRefereeBusy, isWithReferee } from '../../state/referee-budget.ts'
import { countMissingReplicas, longestTimeToCommit, startOf } from '../../state/votes.ts'
import { isSuspiciouslyFast } from '../audits.ts'
import { awaitsRepetition } from '../repetitions.ts'
import { AUDITOR_RULES, lacksAuditor } from './auditor.ts'
import { type Evaluation, type RuleList, waitFor } from './rule.ts'

const ACCEPTED = { kind: 'accepted', winners: ({ leading }: Evaluation) => leading } as const

export const AGREEMENT_RULES: RuleList = {
  title: 'A quorum agrees',
  rules: [
    {
      name: 'reveal-underway',
      description: 'Another answer has just been requested.',
      when: ({ ctx, state, stages }) =>
        [...stages.committed, ...stages.asked].some(
          ({ askedAt }) => ctx.now - askedAt < state.config.policy.stragglerFloor,
        ),
      outcome: waitFor('stragglers'),
    },
    {
      name: 'last-replica-missing',
      description: 'The job waits for stragglers, and the replica that was held back has no volunteer.',
      when: (facts) => awaitsLastReplica(facts) && countMissingReplicas(facts.state, facts.task) > 0,
      actions: ['replace-lost-replicas'],
    },
    {
      name: 'last-replica',
      description:
        'A volunteer can take that replica, or it runs on time. If it disagrees later, the task is reopened.',
      when: (facts) => awaitsLastReplica(facts) && isLastReplicaTimely(facts),
      outcome: waitFor('stragglers'),
    },
    {
      name: 'quick-first-answers',
      description:
        "The answers came so fast that they may be invented, and the referee's first run has not ended.",
      when: ({ state, task, leading }) => isRefereeBusy(state) && isSuspiciouslyFast(state, task, leading),
      outcome: waitFor('referee'),
    },
    {
      name: 'audit-undrawn',
      description: "The researcher's secret has not yet decided whether the result is audited, and by whom.",
      when: ({ task }) => task.review.audit === 'undrawn',
      actions: ['draw-audit'],
    },
    {
      name: 'referee-drawn',
      description: 'The draw chose the referee.',
      when: ({ state, task }) =>
        isWithReferee(state, task.index) || (task.review.audit === 'referee' && canRefereeRun(state, task)),
      actions: [{ referee: 'missing-auditor' }],
      outcome: waitFor('referee'),
    },
    {
      name: 'in-doubt',
      description:
        'The voters are not credible enough: for example, one is doubted or collusion is known, and no auditor agrees.',
      when: ({ state, task, leading }) => isResultInDoubt(state, task, leading),
      actions: ['record-recomputation', 'require-auditor'],
      list: AUDITOR_RULES,
    },
    {
      name: 'verified',
      description: 'The task needs no auditor, or its auditor agrees.',
      when: (facts) => !facts.task.needsAuditor || isAudited(facts),
      outcome: ACCEPTED,
    },
    {
      name: 'reproduced',
      description:
        'An own computer has computed the same result twice. This does not count as an audit in the bound on wrong results.',
      when: ({ leading }) => leading.some(({ isReproduced }) => isReproduced),
      outcome: ACCEPTED,
    },
    {
      name: 'repetition-running',
      description: 'An own computer computes the task again, and is on time.',
      when: ({ ctx, leading }) => leading.some((vote) => awaitsRepetition(ctx, vote)),
      outcome: waitFor('repetition'),
    },
    {
      name: 'audit-impossible',
      description:
        'Neither a volunteer nor the referee can audit. The bound on wrong results counts only completed audits.',
      when: (facts) => !canRefereeRun(facts.state, facts.task) && lacksAuditor(facts),
      outcome: ACCEPTED,
    },
    { name: 'audit-due', description: 'Otherwise.', list: AUDITOR_RULES },
  ],
}

function awaitsLastReplica({ state, task }: Evaluation): boolean {
  return (
    task.replication.kind === 'released' && state.plan.awaitsStragglers && task.review.audit === 'undrawn'
  )
}

function isLastReplicaTimely({ ctx, state, task, stages }: Evaluation): boolean {
  if (countMissingReplicas(state, task) > 0) return hasAvailableNode(ctx, task)
  const { stragglerFloor, stragglerFactor } = state.config.policy
  const timeout = Math.max(stragglerFloor, stragglerFactor * longestTimeToCommit(stages.revealed))
  return stages.live.some((lease) => ctx.now - startOf(lease) < timeout)
}

function isAudited({ state, task, leading }: Evaluation): boolean {
  // An auditor that ran beside the replicas does not replace one of them.
  const hasAllVotes = !task.review.isDrawnEarly || leading.length > quorumFor(state, task, leading)
  return hasAllVotes && leading.some(({ isAuditor }) => isAuditor)
}
