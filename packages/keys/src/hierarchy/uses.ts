import type { Milliseconds } from '@askee/core'
import { DAY, HOUR } from '@askee/core/units'

/**
 * The purposes of keys. Each key has exactly one.
 * - `signing`: the node's identity key.
 * - `sealing`: decrypts envelopes.
 * - `sealing-inner`: decrypts the second layer that envelopes have in paranoid mode.
 * - `audit`: signs the seals of the audit log.
 * - `status`: signs the status list of consent tokens.
 */
export const KEY_USES = ['signing', 'sealing', 'sealing-inner', 'audit', 'status'] as const
export type KeyUse = (typeof KEY_USES)[number]
/** The purposes whose keys rotate: all except `signing`. That key is the node's identity, so it can only be revoked. */
export const ROTATING_KEY_USES = ['sealing', 'sealing-inner', 'audit', 'status'] as const satisfies KeyUse[]
export type RotatingKeyUse = (typeof ROTATING_KEY_USES)[number]
export type EncryptionKeyUse = 'sealing' | 'sealing-inner'
export type SigningKeyUse = Exclude<RotatingKeyUse, EncryptionKeyUse>

export function isSigningUse(use: RotatingKeyUse): use is SigningKeyUse {
  return use === 'audit' || use === 'status'
}

export interface RotationPolicy {
  /** How long peers may use a key for new messages. */
  readonly activeFor: Milliseconds
  /** The next key is published this long before it becomes active, so that peers always have a valid key. */
  readonly lead: Milliseconds
  /** How long after its expiry a key still decrypts messages in transit. */
  readonly grace: Milliseconds
}

export const KEY_GRACE_PERIOD: Milliseconds = DAY

export const ROTATION_POLICIES: Readonly<Record<RotatingKeyUse, RotationPolicy>> = {
  sealing: { activeFor: DAY, lead: HOUR, grace: KEY_GRACE_PERIOD },
  'sealing-inner': { activeFor: DAY, lead: HOUR, grace: KEY_GRACE_PERIOD },
  // An audit key's last use is to name its successor, so its secret is destroyed without a grace period.
  audit: { activeFor: DAY, lead: 0, grace: 0 },
  status: { activeFor: 90 * DAY, lead: DAY, grace: KEY_GRACE_PERIOD },
}
