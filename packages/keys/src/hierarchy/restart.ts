import type { Timestamp } from '@askee/core'
import type { KeyStore } from '../key-store/index.ts'
import { createEmptyKeyChain } from './chain.ts'
import { saveKeyChain } from './chain-file.ts'
import { ROTATING_KEY_USES, ROTATION_POLICIES } from './uses.ts'

/**
 * Revokes all rotating keys created before `now`. Use it when a node's identity was restored from a backup that lacks those keys.
 * No list of the keys is needed, because their sequence numbers are timestamps. Call this function before starting the key ring,
 * because the function overwrites the stored key chains.
 */
export async function revokeKeysAfterRestore(store: KeyStore, now: Timestamp): Promise<void> {
  for (const use of ROTATING_KEY_USES) {
    const policy = ROTATION_POLICIES[use]
    const until = now + policy.lead + policy.activeFor + policy.grace
    const lost = { sequence: now, kids: [], revokedAt: now, until, reason: 'lost' as const }
    await saveKeyChain(store, {
      ...createEmptyKeyChain(use, policy),
      nextSequence: now + 1,
      revocations: [lost],
    })
  }
}
