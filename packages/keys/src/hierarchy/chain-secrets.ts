import { identityFromSeed } from '../identity.ts'
import type { KeyStore } from '../key-store/index.ts'
import { deriveSealingKeyPair } from '../sealing/suites.ts'
import type { KeyChainState } from './chain.ts'
import { canDecryptInState } from './states.ts'
import { isSigningUse, type RotatingKeyUse } from './uses.ts'

export const SEED_BYTES = 32

const SECRET_NAME = /^([a-z-]+)\.[0-9a-f]{32}$/

/** The key store name of a key's seed. */
export function secretName(use: RotatingKeyUse, kid: string): string {
  return `${use}.${kid}`
}

export async function publicKeyFromSeed(use: RotatingKeyUse, seed: Uint8Array): Promise<Uint8Array> {
  if (isSigningUse(use)) return identityFromSeed(seed).publicKey
  return (await deriveSealingKeyPair(use, seed)).publicKey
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

/** Whether two chain states have the same keys and revocations, so that the periodic tick can skip the disk write. */
export function haveSameKeys(a: KeyChainState, b: KeyChainState): boolean {
  return (
    a.making === b.making &&
    a.revocations.length === b.revocations.length &&
    a.keys.length === b.keys.length &&
    a.keys.every((key, i) => key.kid === b.keys[i]?.kid && key.state === b.keys[i]?.state)
  )
}
