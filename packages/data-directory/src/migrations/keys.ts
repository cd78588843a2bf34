import { AskeeError, bytesEqual, decode, encode, orUndefined } from '@askee/core'
import { DAY } from '@askee/core/units'
import { eraseFile, type KeyStore, readIfExists } from '@askee/keys'
import { z } from 'zod'

const SEED_BYTES = 32
const AUDIT_CHAIN = 'chain.audit'
const MAX_CHAIN_BYTES = 65_536

/**
 * Stores an identity's plaintext seed in the key store, and erases its file. `openSecrets` calls this, because it would otherwise
 * create a new identity.
 * @throws AskeeError `keys/identity-file` if the file is not a seed, `keys/migration-conflict` if a different seed is stored
 */
export async function migratePlaintextSeed(store: KeyStore, name: string, path: string): Promise<void> {
  const seed = await readIfExists(path)
  if (seed === undefined) return
  if (seed.byteLength !== SEED_BYTES) {
    throw new AskeeError(
      'keys/identity-file',
      `${path}: expected ${SEED_BYTES} bytes, found ${seed.byteLength}. Restore it from a backup; deleting it makes a new identity.`,
    )
  }
  const stored = await store.read(name)
  // An erasure overwrites the file with zeros before it deletes it.
  if (stored !== undefined && seed.every((byte) => byte === 0)) return eraseFile(path)
  // An equal secret is written again, because an interrupted write may not be durable.
  if (stored === undefined || bytesEqual(stored, seed)) await store.replace(name, seed)
  if (!bytesEqual(await store.secret(name, SEED_BYTES), seed)) {
    throw new AskeeError(
      'keys/migration-conflict',
      `"${name}" is already stored, and ${path} holds a different one. Move away the one you do not want.`,
    )
  }
  await eraseFile(path)
}

const chainSchema = z.looseObject({
  keys: z.array(z.looseObject({ notBefore: z.number(), expires: z.number() })),
})

/** The first format's audit keys lasted 90 days instead of one. */
export async function migrateAuditKeyChain(store: KeyStore): Promise<void> {
  const bytes = await store.read(AUDIT_CHAIN)
  const chain = bytes && orUndefined(() => decode(bytes, chainSchema, MAX_CHAIN_BYTES))
  const longLived = chain?.keys.filter(({ notBefore, expires }) => expires > notBefore + DAY) ?? []
  if (longLived.length === 0) return
  for (const key of longLived) key.expires = key.notBefore + DAY
  await store.replace(AUDIT_CHAIN, encode(chain))
}
