import { AskeeError, type Clock, concat, encode, type Random, toHex } from '@askee/core'
import { aeadDecrypt, aeadEncrypt, NONCE_BYTES } from '../aead.ts'
import type { Database } from '../database.ts'
import { KEY_BYTES } from '../derive-key.ts'

/** The part of `DeviceKey` from `@askee/keys` that this package needs. */
export interface KeyWrapper {
  wrap(secret: Uint8Array, context: string): Promise<Uint8Array>
  unwrap(wrapped: Uint8Array, context: string): Promise<Uint8Array>
}

/** An epoch key in plaintext: the vault's rotating master key, which wraps all data keys. */
export interface EpochKey {
  readonly id: string
  readonly sequence: number
  readonly key: Uint8Array
}

const contextOf = (id: string): string => `askee/store/epoch/${id}`

/** Unwraps all stored master (epoch) keys of a vault, the newest last. There are several only during a rotation. */
export async function loadEpochKeys(database: Database, device: KeyWrapper): Promise<EpochKey[]> {
  const select = database.prepare('SELECT id, sequence, wrapped FROM vault_epochs ORDER BY sequence')
  const rows = select.all() as { id: string; sequence: number; wrapped: Uint8Array }[]
  const epochs: EpochKey[] = []
  for (const { id, sequence, wrapped } of rows) {
    epochs.push({ id, sequence, key: await device.unwrap(Uint8Array.from(wrapped), contextOf(id)) })
  }
  return epochs
}

/** Creates and durably stores a new master (epoch) key for a vault. */
export async function createEpochKey(
  database: Database,
  device: KeyWrapper,
  { clock, random }: { clock: Clock; random: Random },
): Promise<EpochKey> {
  const id = toHex(random.bytes(16))
  const key = random.bytes(KEY_BYTES)
  const wrapped = await device.wrap(key, contextOf(id))
  const insert = database.prepare(`INSERT INTO vault_epochs (id, sequence, created, wrapped)
    SELECT ?, 1 + coalesce(max(sequence), 0), ?, ? FROM vault_epochs RETURNING sequence`)
  return { id, sequence: insert.pluck().get(id, clock.now(), wrapped) as number, key }
}

/** Encrypts a data key with an epoch key, and returns nonce ‖ ciphertext. Subject, key ID and epoch are authenticated too. */
export function wrapDataKey(
  epoch: EpochKey,
  row: { subject: string; kid: Uint8Array },
  dataKey: Uint8Array,
  random: Random,
): Uint8Array {
  const nonce = random.bytes(NONCE_BYTES)
  return concat(nonce, aeadEncrypt(epoch.key, nonce, rowContext(epoch, row), dataKey))
}

/** @throws AskeeError `store/vault-damaged` */
export function unwrapDataKey(
  epoch: EpochKey,
  row: { subject: string; kid: Uint8Array; wrapped: Uint8Array },
): Uint8Array {
  const nonce = row.wrapped.subarray(0, NONCE_BYTES)
  const key = aeadDecrypt(epoch.key, nonce, rowContext(epoch, row), row.wrapped.subarray(NONCE_BYTES))
  if (key !== undefined) return key
  throw new AskeeError(
    'store/vault-damaged',
    `the data key ${toHex(row.kid)} cannot be decrypted: its row was changed or belongs to another subject`,
  )
}

function rowContext(epoch: EpochKey, { subject, kid }: { subject: string; kid: Uint8Array }): Uint8Array {
  return encode({ use: 'askee/store/data-key/1', subject, kid: Uint8Array.from(kid), epoch: epoch.id })
}
