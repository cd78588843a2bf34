/** The lifecycle states of a key (NIST SP 800-57 part 1, section 7). `grace` is NIST's "deactivated" state. */
export const KEY_STATES = ['pre-active', 'active', 'grace', 'retired', 'compromised', 'destroyed'] as const
export type KeyState = (typeof KEY_STATES)[number]

/** All allowed transitions between key states, as numbered `[from, to]` pairs. */
export const KEY_TRANSITIONS = {
  /** The key's validity begins. */
  1: ['pre-active', 'active'],
  /** The key expired or was superseded. */
  2: ['active', 'grace'],
  /** The grace period for messages in transit is over. */
  3: ['grace', 'retired'],
  4: ['pre-active', 'compromised'],
  5: ['active', 'compromised'],
  6: ['grace', 'compromised'],
  /** The key was revoked after it retired but before its secret was destroyed. */
  7: ['retired', 'compromised'],
  /** The secret has been erased from this machine. */
  8: ['retired', 'destroyed'],
  9: ['compromised', 'destroyed'],
} as const satisfies Record<number, readonly [KeyState, KeyState]>

/** Whether a key in this state can decrypt. A `pre-active` key can, because a peer whose clock is ahead may already use it. */
export function canDecryptInState(state: KeyState): boolean {
  return state === 'pre-active' || state === 'active' || state === 'grace'
}
