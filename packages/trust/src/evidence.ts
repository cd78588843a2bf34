import type { Milliseconds, Timestamp } from '@askee/core'

/** Counts of successes and failures, in which older events weigh less. */
export interface GoodBadTally {
  readonly good: number
  readonly bad: number
}

/** The criteria on which a node is rated. */
export const REPUTATION_CRITERIA = ['completion', 'accuracy', 'uptime', 'participation'] as const
export type ReputationCriterion = (typeof REPUTATION_CRITERIA)[number]

/** The observations of one node, decayed to the time `at`. */
export interface Evidence extends Readonly<Record<ReputationCriterion, GoodBadTally>> {
  readonly at: Timestamp
}

/** Something that one node saw another node do. What a node says about itself never counts. */
export type Observation =
  /** The node finished a task in time. */
  | 'finished'
  /** The node was reachable but did not finish its task. */
  | 'late'
  /** The node was unreachable while it had a task. */
  | 'absent'
  /** The node declined a task after offering to work. */
  | 'declined'
  /** A quorum agreed with the node's result. */
  | 'right'
  /** A quorum agreed on a different result. */
  | 'wrong'

/** Half-life of evidence. It makes a first quarantine last a week (see `zones.ts`). */
export const EVIDENCE_HALF_LIFE: Milliseconds = 4 * 24 * 3_600_000

export const EMPTY_TALLY: GoodBadTally = { good: 0, bad: 0 }

/** Builds evidence from the tally of each criterion. */
export function buildEvidence(at: Timestamp, of: (criterion: ReputationCriterion) => GoodBadTally): Evidence {
  return {
    at,
    completion: of('completion'),
    accuracy: of('accuracy'),
    uptime: of('uptime'),
    participation: of('participation'),
  }
}

/** Empty evidence, for a node that has not been observed. */
export function createEmptyEvidence(at: Timestamp): Evidence {
  return buildEvidence(at, () => EMPTY_TALLY)
}

/** Decays evidence to the time `now`. A clock that went backwards changes nothing. */
export function decayEvidence(evidence: Evidence, now: Timestamp): Evidence {
  if (now <= evidence.at) return evidence
  const weight = 2 ** ((evidence.at - now) / EVIDENCE_HALF_LIFE)
  const of = ({ good, bad }: GoodBadTally): GoodBadTally => ({ good: good * weight, bad: bad * weight })
  const { completion, accuracy, uptime, participation } = evidence
  return {
    at: now,
    completion: of(completion),
    accuracy: of(accuracy),
    uptime: of(uptime),
    participation: of(participation),
  }
}

const addGood = ({ good, bad }: GoodBadTally): GoodBadTally => ({ good: good + 1, bad })
const addBad = ({ good, bad }: GoodBadTally): GoodBadTally => ({ good, bad: bad + 1 })

/** Adds an observation. A wrong result cancels all earlier right ones. */
export function withObservation(evidence: Evidence, observation: Observation, now: Timestamp): Evidence {
  const current = decayEvidence(evidence, now)
  switch (observation) {
    case 'finished':
      return {
        ...current,
        completion: addGood(current.completion),
        uptime: addGood(current.uptime),
        participation: addGood(current.participation),
      }
    case 'late':
      return { ...current, completion: addBad(current.completion), uptime: addGood(current.uptime) }
    case 'absent':
      return { ...current, uptime: addBad(current.uptime) }
    case 'declined':
      return { ...current, participation: addBad(current.participation) }
    case 'right':
      return { ...current, accuracy: addGood(current.accuracy) }
    case 'wrong':
      return { ...current, accuracy: { good: 0, bad: current.accuracy.bad + 1 } }
    default:
      return observation satisfies never
  }
}
