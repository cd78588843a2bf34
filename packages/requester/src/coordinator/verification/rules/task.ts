import { isLate, usualTime } from '../../leases/lateness.ts'
import { hasOwnVote } from '../../state/credibility.ts'
import { meetsEnginePolicy } from '../../state/engines.ts'
import { isWithReferee } from '../../state/referee-budget.ts'
import { MAX_HOLD } from '../../state/timing.ts'
import { isSameVote, type Leases, outstandingLeases, startOf } from '../../state/votes.ts'
import { findQuickVotes, mayBeInvented } from '../invented-answers.ts'
import { AGREEMENT_RULES } from './agreement.ts'
import { DISAGREEMENT_RULES } from './disagreement.ts'
import { REFERENCE_RULES } from './reference.ts'
import {
  type ActionRunner,
  applyRules,
  type Evaluation,
  type RuleList,
  type Verdict,
  waitFor,
} from './rule.ts'

/** @internal The reference page lists these rules. */
export const TASK_RULES: RuleList = {
  title: 'Every open task',
  rules: [
    {
      name: 'quick-votes',
      description: "Collusion is known, and an answer took less than a sixteenth of the referee's mean time.",
      when: ({ state, stages }) => findQuickVotes(state, stages.revealed).length > 0,
      actions: ['probe-quick-voters'],
    },
    {
      name: 'commitments',
      description:
        'A volunteer has committed to an answer, and the job does not wait for the other commitments.',
      when: (facts) => facts.stages.committed.length > 0 && revealsAtOnce(facts),
      actions: ['request-reveals'],
    },
    {
      name: 'failed-audit',
      description: 'An audit or a spot check contradicts an answer. This raises the bound on wrong results.',
      when: hasNewlyFailedAudit,
      actions: ['record-failed-audit'],
    },
    {
      name: 'referee-result',
      description: 'The referee has computed the task.',
      when: ({ task }) => task.reference !== null,
      list: REFERENCE_RULES,
    },
    {
      name: 'referee-running',
      description: 'The referee has the task.',
      when: ({ state, task }) => isWithReferee(state, task.index),
      outcome: waitFor('referee'),
    },
    {
      name: 'bisection-running',
      description: 'Two volunteers compare their traces.',
      when: ({ task }) => task.dispute.kind === 'running',
      outcome: waitFor('bisection'),
    },
    {
      name: 'long-hold',
      description:
        "The last replica is held back, and another has run for a task's usual time or for the longest hold.",
      when: (facts) => facts.task.replication.kind === 'held' && hasOutlastedHold(facts),
      actions: ['release-last-replica'],
    },
    {
      name: 'dependent-answers',
      description:
        'The last replica is held back, and a volunteer that was away may have seen who answered in its place.',
      when: (facts) => isHeldAndAnswered(facts) && facts.task.leases.length > facts.task.wanted,
      actions: ['require-auditor'],
    },
    {
      name: 'answered-hold',
      description: 'The last replica is held back, and another has answered.',
      when: isHeldAndAnswered,
      actions: ['release-last-replica'],
    },
    {
      name: 'disagreement',
      description: 'The answers differ.',
      when: ({ second }) => second.length > 0,
      list: DISAGREEMENT_RULES,
    },
    {
      name: 'quorum',
      description:
        'f+1 answers agree, on two engines if the job requires that, or an own computer has answered.',
      when: isQuorumReached,
      list: AGREEMENT_RULES,
    },
    {
      name: 'lone-own-machine',
      description:
        'An own computer that must prove itself has answered, and no other volunteer can take the task.',
      when: (facts) => isStuck(facts) && hasOwnVoter(facts),
      actions: [{ referee: 'missing-auditor' }],
    },
    {
      name: 'liars-excluded',
      description: 'Another volunteer has answered, and excluding the liars has left too few for a quorum.',
      when: (facts) => isStuck(facts) && !hasOwnVoter(facts) && facts.state.accusations.length > 0,
      actions: [{ referee: 'missing-quorum' }],
    },
    { name: 'no-quorum', description: 'Otherwise.', outcome: { kind: 'no-quorum' } },
  ],
}

/** @internal The reference page lists these rules. */
export const ACCEPTANCE_RULES: RuleList<Evaluation & { readonly winners: Leases }> = {
  title: 'Before a result is accepted',
  rules: [
    {
      name: 'invented-answers',
      description:
        "Collusion is known, and each vote took less than a sixteenth of the referee's mean time. If the votes arrived while a late auditor was still computing, the limit is half of that mean time.",
      when: ({ state, task, winners }) => mayBeInvented(state, task, winners),
      actions: [{ referee: 'invented-answers' }],
      outcome: waitFor('referee'),
    },
  ],
}

/** Applies the rules for a task in a campaign with a referee. Without `act`, nothing changes. */
export function judgeTask(facts: Evaluation, act?: ActionRunner): Verdict {
  const verdict = applyRules(TASK_RULES, facts, act) as Verdict
  if (verdict.kind !== 'accepted') return verdict
  return applyRules(ACCEPTANCE_RULES, { ...facts, winners: verdict.winners }, act) ?? verdict
}

/** Only the requester sees a revealed answer, and its node can no longer withdraw it. */
function revealsAtOnce({ state, task, stages }: Evaluation): boolean {
  return (
    !state.plan.awaitsStragglers ||
    task.replication.kind !== 'quorum' ||
    stages.revealed.length > 0 ||
    task.review.isDrawnEarly ||
    task.wanted <= state.config.f ||
    hasOwnVote(state, task, stages.committed)
  )
}

function hasNewlyFailedAudit({ task, stages, leading }: Evaluation): boolean {
  const { audit, isSpotChecked, hasFailedAudit } = task.review
  const isAudited = isSpotChecked || audit === 'referee' || audit === 'volunteer'
  if (!isAudited || hasFailedAudit) return false
  const expected = task.reference?.vote ?? leading[0]?.vote ?? null
  return stages.revealed.some(({ vote }) => !isSameVote(vote, expected))
}

function hasOutlastedHold({ ctx, state, stages }: Evaluation): boolean {
  const hold = Math.min(MAX_HOLD, usualTime(state))
  return stages.live.some((lease) => !lease.isWaiting && ctx.now - startOf(lease) >= hold)
}

function isHeldAndAnswered({ task, stages }: Evaluation): boolean {
  return task.replication.kind === 'held' && stages.revealed.length > 0
}

function isQuorumReached(facts: Evaluation): boolean {
  const { leading } = facts
  const { config } = facts.state
  const hasQuorum = leading.length > config.f || isDecidedByOwnVote(facts)
  return hasQuorum && meetsEnginePolicy(config, leading)
}

/** Whether an own node's vote replaces the quorum. Replicas that were planned beside it may finish, so that they earn credit. */
function isDecidedByOwnVote({ ctx, state, task, stages }: Evaluation): boolean {
  if (!hasOwnVote(state, task, stages.revealed)) return false
  if (task.wanted <= state.config.f || task.needsAuditor) return true
  return outstandingLeases(stages).every((lease) => lease.stage === 'live' && isLate(ctx, lease))
}

function isStuck({ task, leading }: Evaluation): boolean {
  return task.stuckSince !== null && leading.length > 0
}

function hasOwnVoter({ state, leading }: Evaluation): boolean {
  return leading.some(({ node }) => state.nodes[node]?.isOwn)
}
