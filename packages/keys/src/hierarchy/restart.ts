import type { Timestamp } from '@askee/core'
import type { KeyStore } from '../key-store/index.ts'
import { emptyChain } from './chain.ts'
import { saveChain } from './chain-file.ts'
import { ROTATING_KEY_USES, ROTATION_POLICIES } from './uses.ts'

/**
 * Revokes all rotating keys created before `now`, for an identity that was restored from a backup without those keys. It needs no
 * list of the keys, because their sequence numbers are timestamps. Call it before starting the key ring, because it overwrites
 * the stored chains.
 */
export async function revokeKeysAfterRestore(store: KeyStore, now: Timestamp): Promise<void> {
  for (const use of ROTATING_KEY_USES) {
    const policy = ROTATION_POLICIES[use]
    const until = now + policy.lead + policy.activeFor + policy.grace
    const lost = { sequence: now, kids: [], revokedAt: now, until, reason: 'lost' as const }
    await saveChain(store, { ...emptyChain(use, policy), nextSequence: now + 1, revocations: [lost] })
  }
}
