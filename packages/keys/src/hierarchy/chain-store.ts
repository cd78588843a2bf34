import { decode, encode, type Timestamp } from '@askee/core'
import { z } from 'zod'
import { orFail } from '../errors.ts'
import type { KeyStore } from '../key-store/index.ts'
import { wholeNumber } from '../schemas.ts'
import { createEmptyKeyChain, type KeyChainState, keyRecordSchema, revocationRecordSchema } from './chain.ts'
import { canDecryptInState } from './states.ts'
import { ROTATING_KEY_USES, ROTATION_POLICIES, type RotatingKeyUse, type RotationPolicy } from './uses.ts'

/** Maximum size of a stored key chain, which has a few dozen keys of a few hundred bytes each. */
const MAX_CHAIN_BYTES = 65_536
const SECRET_NAME = /^([a-z-]+)\.[0-9a-f]{32}$/

const chainSchema = z.strictObject({
  v: z.literal(1),
  nextSequence: wholeNumber,
  keys: z.array(keyRecordSchema),
  revocations: z.array(revocationRecordSchema),
})

/** The key store name of a key's seed. */
export function secretName(use: RotatingKeyUse, kid: string): string {
  return `${use}.${kid}`
}

/** Loads a stored key chain, or returns an empty one if there is none. */
export async function loadKeyChain(
  store: KeyStore,
  use: RotatingKeyUse,
  policy: RotationPolicy,
): Promise<KeyChainState> {
  const empty = createEmptyKeyChain(use, policy)
  const bytes = await store.read(`chain.${use}`)
  if (bytes === undefined) return empty
  const { v: _, ...stored } = orFail('keys/chain-file', `the keys for ${use} cannot be read`, () =>
    decode(bytes, chainSchema, MAX_CHAIN_BYTES),
  )
  return { ...empty, ...stored }
}

export async function saveKeyChain(store: KeyStore, chain: KeyChainState): Promise<void> {
  const { use, nextSequence, keys, revocations } = chain
  await store.replace(`chain.${use}`, encode({ v: 1, nextSequence, keys, revocations }))
}

/**
 * Destroys stored secrets that belong to no key of the chain. It runs at startup, because a crash or rollback can leave such
 * secrets behind. Secrets of retired keys are kept, because a retired audit key may still have to sign its successor's ID.
 * @returns `lost` if a key that peers may still use has no stored secret, otherwise `whole`
 */
export async function destroyOrphanedSecrets(
  store: KeyStore,
  chain: KeyChainState,
): Promise<'whole' | 'lost'> {
  const openable = new Set(
    chain.keys.filter(({ state }) => canDecryptInState(state)).map(({ kid }) => secretName(chain.use, kid)),
  )
  const storedNames = (await store.names()).filter((name) => SECRET_NAME.exec(name)?.[1] === chain.use)
  const own = new Set(chain.keys.map(({ kid }) => secretName(chain.use, kid)))
  for (const name of storedNames) if (!own.has(name)) await store.destroy(name)
  return [...openable].every((name) => storedNames.includes(name)) ? 'whole' : 'lost'
}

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
    const empty = createEmptyKeyChain(use, policy)
    await saveKeyChain(store, { ...empty, nextSequence: now + 1, revocations: [lost] })
  }
}
