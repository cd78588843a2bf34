import { AskeeError, decode, encode, type Milliseconds } from '@askee/core'
import { z } from 'zod'
import type { KeyStore } from '../key-store/index.ts'
import type { KeyChainState, KeyRecord } from './chain.ts'

/** Maximum size of a stored key chain, which has a few dozen keys of a few hundred bytes each. */
const MAX_CHAIN_BYTES = 65_536

const safe = z.number().int().min(0).max(Number.MAX_SAFE_INTEGER)
const chainSchema = z.strictObject({
  v: z.literal(1),
  nextSequence: safe,
  keys: z.array(
    z.strictObject({
      kid: z.string(),
      publicKey: z.instanceof(Uint8Array),
      state: z.enum(['pre-active', 'active', 'grace', 'retired', 'compromised', 'destroyed']),
      notBefore: safe,
      expires: safe,
      previous: z.string().nullable(),
      sequence: safe,
    }),
  ),
  revocations: z.array(
    z.strictObject({
      sequence: safe,
      kids: z.array(z.string()),
      revokedAt: safe,
      until: safe,
      reason: z.enum(['compromised', 'lost', 'paranoid', 'ended']),
    }),
  ),
})

function fileName(use: string): string {
  return `chain.${use}`
}

/** Loads a stored key chain, or returns undefined if there is none. `empty` supplies the chain's purpose and rotation policy. */
export async function loadKeyChain(
  store: KeyStore,
  empty: KeyChainState,
): Promise<KeyChainState | undefined> {
  const bytes = await store.read(fileName(empty.use))
  if (bytes === undefined) return undefined
  try {
    const { v: _, ...stored } = decode(bytes, chainSchema, MAX_CHAIN_BYTES)
    return { ...empty, ...stored, keys: stored.keys.map((key) => shortened(key, empty.policy.activeFor)) }
  } catch (cause) {
    throw new AskeeError('keys/chain-file', `the keys for ${empty.use} cannot be read`, {}, { cause })
  }
}

/**
 * Caps a key's lifetime at `activeFor`, because version 0.1.0 created some keys with a lifetime of 90 days instead of one day.
 */
function shortened(key: KeyRecord, activeFor: Milliseconds): KeyRecord {
  return { ...key, expires: Math.min(key.expires, key.notBefore + activeFor) }
}

export async function saveKeyChain(store: KeyStore, chain: KeyChainState): Promise<void> {
  const { nextSequence, keys, revocations } = chain
  await store.replace(fileName(chain.use), encode({ v: 1, nextSequence, keys, revocations }))
}
