import type { Timestamp } from '@askee/core'
import type { KeyState } from './states.ts'
import type { RotatingKeyUse, RotationPolicy } from './uses.ts'

export type RevocationReason = 'compromised' | 'lost' | 'paranoid' | 'ended'

/** The public data of one rotating key. */
export interface KeyRecord {
  /** The key ID: a hash of its purpose and public key. */
  readonly kid: string
  readonly publicKey: Uint8Array
  readonly state: KeyState
  /** The start of the period in which peers may use the key. The period ends just before `expires`. */
  readonly notBefore: Timestamp
  readonly expires: Timestamp
  /** The ID of the previous key in the chain. */
  readonly previous: string | null
  /**
   * The key's position in its chain. Each new key gets a higher number, which is at least its creation time in Unix milliseconds.
   */
  readonly sequence: number
}

/** The record of an emergency revocation. It revokes every key of the chain whose sequence number is at most `sequence`. */
export interface RevocationRecord {
  readonly sequence: number
  readonly kids: readonly string[]
  readonly revokedAt: Timestamp
  /** When the last revoked key would have expired, after which the revocation can be forgotten. */
  readonly until: Timestamp
  readonly reason: RevocationReason
}

/** The parameters of the chain's next key while it is being generated. */
export interface PendingKey {
  readonly sequence: number
  readonly notBefore: Timestamp
  readonly expires: Timestamp
  readonly previous: string | null
}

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
  | {
      readonly type: 'made'
      readonly now: Timestamp
      readonly sequence: number
      readonly kid: string
      readonly publicKey: Uint8Array
    }
  /** Activates a new key now and puts the old one into its grace period. */
  | { readonly type: 'rotate'; readonly now: Timestamp }
  /** Revokes all existing keys immediately. */
  | { readonly type: 'compromised'; readonly now: Timestamp; readonly reason: RevocationReason }
  | { readonly type: 'secret-gone'; readonly kid: string }

export type KeyChainEffect =
  | ({ readonly type: 'make' } & PendingKey)
  | { readonly type: 'publish'; readonly kid: string }
  | { readonly type: 'revoke'; readonly revocation: RevocationRecord }
  /** Tells the key ring to destroy this key's secret, and then to send the event `secret-gone`. */
  | { readonly type: 'destroy'; readonly kid: string }

export function createEmptyKeyChain(use: RotatingKeyUse, policy: RotationPolicy): KeyChainState {
  return { use, policy, keys: [], revocations: [], nextSequence: 1, making: null }
}

export function findActiveKey(chain: KeyChainState): KeyRecord | undefined {
  return chain.keys.find((key) => key.state === 'active')
}
