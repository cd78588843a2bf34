import type { Timestamp } from '@askee/core'
import { exactBytes } from '@askee/core/schemas'
import { DAY } from '@askee/core/units'
import { z } from 'zod'

/** The grace period after partners first share a secret. If one loses it in this period, they exchange a new one silently. */
const BASELINE_PERIOD = DAY
export const PAIR_SECRET_BYTES = 32
export const CLONE_DETECTION_TOKEN_BYTES = 8
export const RESTORE_PROOF_BYTES = 16

/** Why an alarm was raised. `impostor`: the partner's messages have wrong markers. `copy`: two nodes use its secret. */
const causeSchema = z.enum(['impostor', 'copy'])
export type AlarmCause = z.output<typeof causeSchema>

/** The persistent state of one partner. */
export const partnerMarkerStateSchema = z.object({
  peer: z.string(),
  /** The shared secret from which markers are derived. Null until it is exchanged. */
  secret: exactBytes(PAIR_SECRET_BYTES).nullable(),
  /** When both sides were first known to have the secret. */
  since: z.number().nullable(),
  /** The value by which the partner proves that it was restored from a backup that predates `secret`. */
  restoreProof: exactBytes(RESTORE_PROOF_BYTES).optional(),
  /** When the last correctly marked message arrived. */
  right: z.number(),
  alarm: z.object({ at: z.number(), cause: causeSchema }).nullable(),
  /** Set once the owner has confirmed the alarm as real. */
  isConfirmed: z.literal(true).optional(),
  /** The single-use token with which this node opens its next session, for each conversation. See `CloneDetector`. */
  tokens: z
    .array(z.object({ conv: z.string().max(64), token: exactBytes(CLONE_DETECTION_TOKEN_BYTES) }))
    .max(16),
})
export type PartnerMarkerState = z.output<typeof partnerMarkerStateSchema>

/**
 * The phase of a partnership:
 * - `genesis`: no shared secret yet
 * - `baseline`: the first day with a secret, without alarms
 * - `active`: impostors raise alarms
 */
export type PartnershipPhase = 'genesis' | 'baseline' | 'active'

export function partnershipPhase({ since }: PartnerMarkerState, now: Timestamp): PartnershipPhase {
  if (since === null) return 'genesis'
  return now - since < BASELINE_PERIOD ? 'baseline' : 'active'
}

/** Discards the shared secret so that the partners exchange a new one. Any alarm is retained. */
export function discardPairSecret(partner: PartnerMarkerState): void {
  Object.assign(partner, { secret: null, since: null, tokens: [] })
  delete partner.restoreProof
}

/** Whether the partner has an open impostor alarm, and no correctly marked message has arrived since that alarm. */
export function isSilentSinceAlarm({ alarm, right }: PartnerMarkerState): boolean {
  return alarm !== null && alarm.cause === 'impostor' && right < alarm.at
}
