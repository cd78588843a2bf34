import type { Timestamp } from '@askee/core'
import { anyBytes } from '@askee/core/schemas'
import { z } from 'zod'
import { wholeNumber } from '../schemas.ts'
import { KEY_STATES } from './states.ts'
import type { RotatingKeyUse, RotationPolicy } from './uses.ts'

export const REVOCATION_REASONS = ['compromised', 'lost', 'paranoid', 'ended'] as const
export type RevocationReason = (typeof REVOCATION_REASONS)[number]

export const keyRecordSchema = z.strictObject({
  /** The key ID: a hash of its purpose and public key. */
  kid: z.string(),
  publicKey: anyBytes,
  state: z.enum(KEY_STATES),
  /** The start of the period in which peers may use the key. The period ends just before `expires`. */
  notBefore: wholeNumber,
  expires: wholeNumber,
  /** The ID of the previous key in the chain. */
  previous: z.string().nullable(),
  /** The key's position in its chain. Each new key gets a higher number, at least its creation time in Unix milliseconds. */
  sequence: wholeNumber,
})
/** The public data of one rotating key. */
export type KeyRecord = Readonly<z.output<typeof keyRecordSchema>>

export const revocationRecordSchema = z.strictObject({
  sequence: wholeNumber,
  kids: z.array(z.string()),
  revokedAt: wholeNumber,
  /** When the last revoked key would have expired, after which the revocation can be forgotten. */
  until: wholeNumber,
  reason: z.enum(REVOCATION_REASONS),
})
/** The record of an emergency revocation. It revokes every key of the chain whose sequence number is at most `sequence`. */
export type RevocationRecord = Readonly<z.output<typeof revocationRecordSchema>>

/** The parameters of the chain's next key while it is being generated. */
export type PendingKey = Pick<KeyRecord, 'sequence' | 'notBefore' | 'expires' | 'previous'>

export interface KeyChainState {
  readonly use: RotatingKeyUse
  readonly policy: RotationPolicy
  /** The chain's keys, ordered by sequence number. The last few destroyed keys stay in the list as history. */
  readonly keys: readonly KeyRecord[]
  readonly revocations: readonly RevocationRecord[]
  readonly nextSequence: number
  readonly making: PendingKey | null
}

export type KeyChainEvent =
  /** Sent once after every start, so that the state machine repeats any work that a crash interrupted. */
  | { readonly type: 'loaded'; readonly now: Timestamp }
  | { readonly type: 'tick'; readonly now: Timestamp }
  | ({ readonly type: 'made'; readonly now: Timestamp } & Pick<KeyRecord, 'sequence' | 'kid' | 'publicKey'>)
  /** Activates a new key now and puts the old one into its grace period. */
  | { readonly type: 'rotate'; readonly now: Timestamp }
  /** Revokes all existing keys immediately. */
  | { readonly type: 'compromised'; readonly now: Timestamp; readonly reason: RevocationReason }
  | { readonly type: 'secret-gone'; readonly kid: string }

export type KeyChainEffect =
  | ({ readonly type: 'make' } & PendingKey)
  | { readonly type: 'publish'; readonly kid: string }
  | { readonly type: 'revoke'; readonly revocation: RevocationRecord }
  /** The key ring must destroy this key's secret, and then send the event `secret-gone`. */
  | { readonly type: 'destroy'; readonly kid: string }

export function createEmptyKeyChain(use: RotatingKeyUse, policy: RotationPolicy): KeyChainState {
  return { use, policy, keys: [], revocations: [], nextSequence: 1, making: null }
}

export function findActiveKey(chain: KeyChainState): KeyRecord | undefined {
  return chain.keys.find((key) => key.state === 'active')
}
