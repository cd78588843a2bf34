import { maxReplicas } from '../../leases/replicas.ts'
import { describeConflictingQuorums, describeMissingEngine, meetsEnginePolicy } from '../../state/engines.ts'
import type { RefereeResult } from '../../state/types.ts'
import { groupVotes, isSameVote, type Leases, outstandingLeases } from '../../state/votes.ts'
import { type Evaluation, type RuleList, waitFor } from './rule.ts'

export const REFERENCE_RULES: RuleList = {
  title: 'The referee has a result',
  rules: [
    {
      name: 'early-audit',
      description: 'The audit ran beside the replicas, and has no answer to compare with yet.',
      when: ({ task, stages }) =>
        task.review.isDrawnEarly === true &&
        stages.revealed.length === 0 &&
        outstandingLeases(stages).length > 0,
      actions: ['replace-lost-replicas'],
      outcome: waitFor('replicas'),
    },
    {
      name: 'referee-decides',
      description: 'The job does not require two engines, or a volunteer with another engine agrees.',
      when: (facts) => meetsEnginePolicy(facts.state.config, [...agreeingVotes(facts), referenceOf(facts)]),
      outcome: { kind: 'accepted', winners: agreeingVotes },
    },
    {
      name: 'engines-differ',
      description: 'f+1 volunteers with another engine agree on another result.',
      when: (facts) => votesOfOtherEngines(facts).length > facts.state.config.f,
      outcome: {
        kind: 'undecidable',
        reason: (facts) => describeConflictingQuorums([referenceOf(facts)], votesOfOtherEngines(facts)),
      },
    },
    { name: 'one-engine', description: 'Otherwise.', actions: ['add-replica'] },
    {
      name: 'engine-missing',
      description: 'The task exceeds its limit of replicas.',
      when: ({ ctx, task }) => task.wanted > maxReplicas(ctx),
      outcome: {
        kind: 'undecidable',
        reason: (facts) =>
          `${describeMissingEngine(referenceOf(facts).engine)} that agrees: none did among ${facts.stages.revealed.length} replicas`,
      },
    },
    { name: 'engine-awaited', description: 'Otherwise.', outcome: waitFor('other-engine') },
  ],
}

function referenceOf({ task }: Evaluation): RefereeResult {
  return task.reference as RefereeResult
}

function agreeingVotes(facts: Evaluation): Leases {
  return facts.stages.revealed.filter(({ vote }) => isSameVote(vote, referenceOf(facts).vote))
}

function votesOfOtherEngines(facts: Evaluation): Leases {
  return (
    groupVotes(facts.stages.revealed.filter(({ engine }) => engine !== referenceOf(facts).engine))[0] ?? []
  )
}
