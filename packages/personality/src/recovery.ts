import type { NodeId } from '@askee/core'

/** What a partner reports about its past interactions with this personality. */
export interface PartnerInteractionReport {
  readonly partner: NodeId
  readonly interactions: number
  /** Whether the partner showed an announcement that this personality once signed for it. */
  readonly isProven: boolean
}

/**
 * The outcome of a personality's recovery. It depends on the past interactions that partners report. An interaction counts as
 * proven if the partner shows an announcement that the personality once signed.
 * - `new`: too few interactions are reported to confirm the personality
 * - `restored`: nearly all reported interactions are proven
 * - `hybrid`: too many interactions are unproven for `restored`; the unproven ones are ignored
 */
export type RecoveryOutcome = 'new' | 'restored' | 'hybrid'

export interface RecoveryAssessment {
  readonly outcome: RecoveryOutcome
  readonly observations: number
  /** The estimated fraction of proven interactions, from 0 to 1. */
  readonly confidence: number
}

const MIN_OBSERVATIONS = 10
const CONFIDENCE_THRESHOLD = 0.8
/** Caps the interactions counted from one partner, so that a single partner cannot outweigh all others. */
const MAX_PER_PARTNER = 100

/** Rates a recovery. Its confidence estimates the fraction of interactions that are proven, as (proven + 1) / (all + 2). */
export function assessRecovery(observations: readonly PartnerInteractionReport[]): RecoveryAssessment {
  const count = (ones: readonly PartnerInteractionReport[]): number =>
    ones.reduce((sum, { interactions }) => sum + Math.min(interactions, MAX_PER_PARTNER), 0)
  const all = count(observations)
  const proven = count(observations.filter(({ isProven }) => isProven))
  const confidence = (proven + 1) / (all + 2)
  const outcome = all < MIN_OBSERVATIONS ? 'new' : confidence > CONFIDENCE_THRESHOLD ? 'restored' : 'hybrid'
  return { outcome, observations: all, confidence }
}
