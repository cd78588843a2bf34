import type { Milliseconds, NodeId, Timestamp } from '@askee/core'
import {
  createEmptyEvidence,
  decayEvidence,
  EMPTY_TALLY,
  type Evidence,
  type Observation,
  withObservation,
} from './evidence.ts'
import { anomalyScore, isolatedUntil, nextZone, quarantineDuration, type Zone } from './zones.ts'

/** An observer's evidence about one node, and the resulting zone. */
export interface TrustState {
  readonly evidence: Evidence
  readonly zone: Zone
  /** When the node entered its zone. */
  readonly since: Timestamp
  /** When the node's exclusion from work ends. Null if it is not excluded. */
  readonly until: Timestamp | null
  /** Until then, the node's behavior keeps it out of the `trusted` zone. */
  readonly demotedUntil?: Timestamp | undefined
  readonly probation?: Probation | undefined
  /** When its last exclusion ended. */
  readonly releasedAt?: Timestamp | undefined
  /** How many checked results it must still give, because the researcher ended its exclusion early. */
  readonly auditsLeft?: number | undefined
  /** The node to which its record has moved. */
  readonly successor?: NodeId | undefined
}

/** The effect of followed requesters' notices on one node (see `probation.ts`). */
export interface Probation {
  /** The issuer of the notice that expires last. */
  readonly issuer: NodeId
  /** When the newest notice was signed. */
  readonly at: Timestamp
  readonly until: Timestamp
  /** How many audits the node has passed since that notice. */
  readonly passed: number
}

export function initialTrustState(now: Timestamp): TrustState {
  return { evidence: createEmptyEvidence(now), zone: 'monitored', since: now, until: null }
}

/** Whether a node in this state may be given new work. */
export function mayWork({ zone }: TrustState): boolean {
  return zone === 'trusted' || zone === 'monitored'
}

/** Advances a state to `now`: applies decay and ends an expired exclusion. */
export function trustStateAt(state: TrustState, now: Timestamp): TrustState {
  if (state.until !== null) {
    if (now < state.until) return state
    const since = state.until
    return trustStateAt({ ...state, zone: 'monitored', since, until: null, releasedAt: since }, now)
  }
  const later = updateZone({ ...state, evidence: decayEvidence(state.evidence, now) }, now)
  return later.zone === state.zone ? later : { ...later, since: fadedAt(state, now) }
}

/** Finds the time, to the second, at which the node left its zone because its evidence decayed. */
function fadedAt({ evidence, zone }: TrustState, now: Timestamp): Timestamp {
  let [before, after] = [evidence.at, now]
  while (after - before > 1000) {
    const middle = (before + after) / 2
    if (nextZone(zone, anomalyScore(decayEvidence(evidence, middle).accuracy)) === zone) before = middle
    else after = middle
  }
  return Math.round(after)
}

/**
 * Returns a node's trust state after an observation.
 * @param reported the node's right and wrong results according to other observers. These counts can make the node trusted sooner,
 *   but never count against the node.
 */
export function applyObservation(
  before: TrustState,
  observation: Observation,
  now: Timestamp,
  reported = EMPTY_TALLY,
): TrustState {
  const state = trustStateAt(before, now)
  // The task was assigned before the fault was known. Good work counts again only after the exclusion.
  if (!mayWork(state) && observation !== 'wrong') return state
  const evidence = withObservation(state.evidence, observation, now)
  if (state.zone === 'isolated') return { ...state, evidence }
  const after = updateZone({ ...state, evidence }, now)
  const { good, bad } = evidence.accuracy
  // Reports do not help a node that gave this one a wrong result.
  if (after.zone !== 'monitored' || observation !== 'right' || bad > 0) return after
  const isTrusted =
    nextZone(after.zone, anomalyScore({ good: good + reported.good, bad: reported.bad })) === 'trusted'
  return isTrusted ? { ...after, zone: 'trusted', since: now } : after
}

/**
 * Isolates a node after a publicly verifiable proof, such as two contradictory signed documents.
 * @param at when the documents were signed. The isolation is counted from this time, so it ends on all nodes at once.
 */
export function isolateAfterProof(before: TrustState, now: Timestamp, at = now): TrustState {
  const { evidence, zone, since, until } = applyObservation(before, 'wrong', now)
  const end = isolatedUntil(at)
  if (zone !== 'isolated') return { evidence, zone: 'isolated', since: now, until: end }
  return { evidence, zone, since, until: Math.max(until ?? end, end) }
}

/** How long an impostor alarm or a high behavior score restricts a node. */
export const SUSPICION_PERIOD: Milliseconds = 3_600_000

/**
 * Quarantines a node whose keys an impostor seems to use. The node's evidence is kept, so a trusted node is trusted again after
 * the quarantine.
 */
export function quarantineSuspectedImpostor(before: TrustState, now: Timestamp): TrustState {
  const state = trustStateAt(before, now)
  const until = Math.max(state.until ?? 0, now + SUSPICION_PERIOD)
  return mayWork(state) ? { ...state, zone: 'quarantined', since: now, until } : { ...state, until }
}

/** Lifts an impostor quarantine. The node's results alone decide its zone again. */
export function liftImpostorQuarantine(state: TrustState, now: Timestamp): TrustState {
  return updateZone({ ...resetAccuracy(state, now), evidence: decayEvidence(state.evidence, now) }, now)
}

/**
 * Discards a node's counts of right and wrong results, and moves the node to the `monitored` zone. This is used when a node was
 * outvoted, but the nodes that outvoted it cannot be believed either.
 */
export function resetAccuracy({ evidence, probation, auditsLeft }: TrustState, now: Timestamp): TrustState {
  return {
    ...initialTrustState(now),
    probation,
    auditsLeft,
    evidence: { ...decayEvidence(evidence, now), accuracy: EMPTY_TALLY },
  }
}

function updateZone(state: TrustState, now: Timestamp): TrustState {
  const { accuracy } = state.evidence
  const zone = nextZone(state.zone, anomalyScore(accuracy))
  const since = zone === state.zone ? state.since : now
  const until = zone === 'quarantined' ? now + quarantineDuration(accuracy.bad) : null
  return { ...state, zone, since, until }
}
