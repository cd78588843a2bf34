import { identityFromSeed } from '../identity.ts'
import type { KeyStore } from '../key-store/index.ts'
import { sealingKeyPair } from '../sealing/suites.ts'
import type { ChainState } from './chain.ts'
import { isOpenable } from './states.ts'
import { type ChainUse, isSigning } from './uses.ts'

/** Length of the seed of a key of any use. */
export const SEED_BYTES = 32

const SECRET_NAME = /^([a-z-]+)\.[0-9a-f]{32}$/

/** The key store name of a key's seed. */
export function secretName(use: ChainUse, kid: string): string {
  return `${use}.${kid}`
}

/** Derives the public key from a seed. */
export async function publicKeyOf(use: ChainUse, seed: Uint8Array): Promise<Uint8Array> {
  if (isSigning(use)) return identityFromSeed(seed).publicKey
  return (await sealingKeyPair(use, seed)).publicKey
}

/**
 * Reconciles the key store with a chain at startup, destroying secrets that belong to no key of the chain, as after
 * a crash or rollback. Secrets of dead keys stay until the chain's next step, because one may still have to sign for
 * its successor.
 * @returns `lost` if a key that peers may use has no secret
 */
export async function reconcileSecrets(store: KeyStore, chain: ChainState): Promise<'whole' | 'lost'> {
  const openable = new Set(
    chain.keys.filter(({ state }) => isOpenable(state)).map(({ kid }) => secretName(chain.use, kid)),
  )
  const held = (await store.names()).filter((name) => SECRET_NAME.exec(name)?.[1] === chain.use)
  const own = new Set(chain.keys.map(({ kid }) => secretName(chain.use, kid)))
  for (const name of held) if (!own.has(name)) await store.destroy(name)
  return [...openable].every((name) => held.includes(name)) ? 'whole' : 'lost'
}

/** Whether two states need no write in between. Ticks come every minute and usually change nothing. */
export function sameKeys(a: ChainState, b: ChainState): boolean {
  return (
    a.making === b.making &&
    a.revocations.length === b.revocations.length &&
    a.keys.length === b.keys.length &&
    a.keys.every((key, i) => key.kid === b.keys[i]?.kid && key.state === b.keys[i]?.state)
  )
}
