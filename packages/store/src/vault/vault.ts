import {
  AskeeError,
  BoundedMap,
  bytesEqual,
  type Clock,
  errorCode,
  type Random,
  SerialQueue,
  type Timers,
  toHex,
} from '@askee/core'
import { NONCE_BYTES } from '../aead.ts'
import type { Database } from '../database.ts'
import { KEY_BYTES } from '../derive-key.ts'
import { checkpointWal } from '../pragmas.ts'
import { type DamagedVaultKey, openDamagedKeyTable } from './damaged.ts'
import { createEpochKey, type KeyWrapper, loadEpochKeys, unwrapDataKey, wrapDataKey } from './epochs.ts'
import { DATA_KEY_ID_BYTES, decryptField, encryptField, type FieldLocation, readFieldKeyId } from './field.ts'

/** Size of the cache of unwrapped data keys. A miss costs a few microseconds. */
const CACHED_KEYS = 1_000
/** How many data keys are rewrapped per turn of the event loop: a few milliseconds of work. */
const REWRAP_BATCH = 250
const MAX_SUBJECT = 255

export interface VaultComponents {
  /** The database with the tables of `VAULT_MIGRATIONS`. The vault enables `secure_delete` on it. */
  readonly database: Database
  readonly deviceKey: KeyWrapper
  readonly clock: Clock
  readonly random: Random
  readonly timers: Timers
}

/**
 * Encrypts fields so that they can be erased by destroying a key (crypto-shredding). The caller stores the encrypted fields. Once
 * a subject's data key is destroyed, every copy of that subject's fields is unreadable.
 *
 * The device key wraps the vault's master (epoch) key. The master key wraps one data key per subject. Each field's key is derived
 * from the data key and the field's path.
 */
export interface Vault {
  /** Encrypts a field, creating the subject's data key if needed. */
  seal(subject: string, location: FieldLocation, plain: Uint8Array): Uint8Array
  /**
   * Decrypts a field.
   * @throws AskeeError `store/erased` when the key was destroyed, `store/unknown-key`, `store/field-refused` when
   * the field was changed or encrypted for another subject, record, path or version, `store/field-format`, `store/vault-damaged`
   */
  open(subject: string, location: FieldLocation, sealed: Uint8Array): Uint8Array
  /**
   * Destroys a subject's data key, including its copies in old pages of the database files. Must not be called in a transaction.
   * @returns false if there was no key
   * @throws AskeeError `store/in-transaction`; `store/not-settled` if another connection still reads an old page. The key's row
   *   is then deleted, but the key's bytes stay in the file until the next `erase` or until the database is closed.
   */
  erase(subject: string): boolean
  /**
   * Whether the subject has a data key.
   * @throws AskeeError `store/vault-damaged` if its key cannot be decrypted
   */
  has(subject: string): boolean
  /**
   * Moves the subject's data key to the table of damaged keys if it cannot be decrypted, so that new fields get a new key. The
   * subject's old fields fail with `store/vault-damaged`. May be called in a transaction.
   * @returns whether the key was moved
   */
  setAside(subject: string): boolean
  /** The oldest `limit` damaged data keys that have not been marked as reported. */
  damaged(limit: number): readonly DamagedVaultKey[]
  /** Records that the caller has reported a damaged key, so that `damaged` no longer lists it. */
  markReported(kid: Uint8Array): void
  /** Clears the key cache, so that keys are read from disk again. */
  reread(): void
  /**
   * Replaces the vault's master (epoch) key and rewraps all data keys; encrypted fields are unchanged. Data keys that
   * cannot be decrypted are moved to the table of damaged keys.
   */
  rotate(): Promise<{ rewrapped: number }>
  /** Wipes the keys in memory, as far as the runtime allows. */
  close(): void
}

interface DataKey {
  readonly kid: Uint8Array
  readonly key: Uint8Array
}

interface KeyRow {
  readonly kid: Uint8Array
  readonly subject: string
  readonly epoch: string
  readonly wrapped: Uint8Array
}

/** Opens a vault and completes any interrupted key rotation. Errors from the device key are passed on to the caller. */
export async function createVault(components: VaultComponents): Promise<Vault> {
  const { database, deviceKey, clock, random, timers } = components
  database.pragma('secure_delete = ON')
  const loaded = await loadEpochKeys(database, deviceKey)
  let current = loaded.at(-1) ?? (await createEpochKey(database, deviceKey, components))
  const epochs = new Map([...loaded, current].map((epoch) => [epoch.id, epoch]))
  const damaged = openDamagedKeyTable(database)
  const selectKey = database.prepare('SELECT kid, subject, epoch, wrapped FROM vault_keys WHERE subject = ?')
  /** Cached data keys by subject, least recently used first. */
  const keys = new BoundedMap<string, DataKey>(CACHED_KEYS, ({ key }) => key.fill(0))
  const rotations = new SerialQueue()

  function find(subject: string): DataKey | undefined {
    const cached = keys.get(subject)
    if (cached !== undefined) {
      keys.set(subject, cached)
      return cached
    }
    const row = selectKey.get(subject) as KeyRow | undefined
    return row && cache(subject, { kid: Uint8Array.from(row.kid), key: unwrap(row) })
  }

  function create(subject: string): DataKey {
    if (subject.length === 0 || subject.length > MAX_SUBJECT) {
      const text = `expected a subject of 1 to ${MAX_SUBJECT} characters, received ${subject.length}`
      throw new AskeeError('store/subject', text)
    }
    const made = { kid: random.bytes(DATA_KEY_ID_BYTES), key: random.bytes(KEY_BYTES) }
    const wrapped = wrapDataKey(current, { subject, kid: made.kid }, made.key, random)
    const insert = database.prepare(
      'INSERT INTO vault_keys (kid, subject, epoch, wrapped) VALUES (?, ?, ?, ?)',
    )
    insert.run(made.kid, subject, current.id, wrapped)
    return cache(subject, made)
  }

  function cache(subject: string, key: DataKey): DataKey {
    // Do not cache within a transaction: if it rolls back, a key that is not on disk would encrypt later fields.
    if (!database.inTransaction) keys.set(subject, key)
    return key
  }

  function evict(subject: string): void {
    keys.get(subject)?.key.fill(0)
    keys.delete(subject)
  }

  function evictAll(): void {
    for (const subject of keys.keys()) evict(subject)
  }

  function unwrap(row: KeyRow): Uint8Array {
    const epoch = epochs.get(row.epoch)
    if (epoch === undefined) throw new AskeeError('store/vault-damaged', `the epoch ${row.epoch} is missing`)
    return unwrapDataKey(epoch, row)
  }

  /** Returns the row's data key. If it cannot be decrypted, moves the row to the table of damaged keys instead. */
  function unwrapOrQuarantine(row: KeyRow): Uint8Array | undefined {
    try {
      return unwrap(row)
    } catch (error) {
      if (errorCode(error) !== 'store/vault-damaged') throw error
      damaged.quarantine(row.kid, clock.now())
      return undefined
    }
  }

  function rewrapBatch(): number {
    const sql = 'SELECT kid, subject, epoch, wrapped FROM vault_keys WHERE epoch <> ? LIMIT ?'
    const rows = database.prepare(sql).all(current.id, REWRAP_BATCH) as KeyRow[]
    const update = database.prepare('UPDATE vault_keys SET epoch = ?, wrapped = ? WHERE kid = ?')
    for (const row of rows) {
      // A damaged key must not keep the old epoch key alive.
      const key = unwrapOrQuarantine(row)
      if (key === undefined) continue
      update.run(current.id, wrapDataKey(current, row, key, random), row.kid)
      key.fill(0)
    }
    return rows.length
  }

  /** Rewraps all data keys with the current master key, in batches, then destroys the older master keys. */
  async function finishRotation(): Promise<number> {
    let rewrapped = 0
    for (;;) {
      const batch = database.transaction(rewrapBatch)()
      if (batch === 0) break
      rewrapped += batch
      await timers.sleep(0)
    }
    database.prepare('DELETE FROM vault_epochs WHERE id <> ?').run(current.id)
    clearOldPages()
    for (const [id, epoch] of epochs) {
      if (epoch === current) continue
      epoch.key.fill(0)
      epochs.delete(id)
    }
    return rewrapped
  }

  /** Checkpoints and truncates the write-ahead log, so that no copy of a deleted key remains in the database files. */
  function clearOldPages(): void {
    if (checkpointWal(database, 'TRUNCATE')) return
    const text = 'the key is destroyed, but another connection still reads: close it and erase again'
    throw new AskeeError('store/not-settled', text)
  }

  function explainMissing(kid: Uint8Array): AskeeError {
    const erased = database.prepare('SELECT erased FROM vault_erased WHERE kid = ?').pluck().get(kid)
    if (erased !== undefined) {
      const text = 'the key of this field was destroyed: nobody can read it again'
      return new AskeeError('store/erased', text, { erased })
    }
    if (damaged.has(kid)) {
      const text = `the data key ${toHex(kid)} was damaged and set aside: data sealed with it cannot be read`
      return new AskeeError('store/vault-damaged', text)
    }
    if (database.prepare('SELECT 1 FROM vault_keys WHERE kid = ?').get(kid) !== undefined) {
      return new AskeeError('store/field-refused', 'the field was sealed for another subject')
    }
    return new AskeeError('store/unknown-key', `no data key ${toHex(kid)} is known here`)
  }

  if (loaded.length > 1) await finishRotation()
  return {
    seal(subject, location, plain) {
      const { key, kid } = find(subject) ?? create(subject)
      return encryptField(key, kid, random.bytes(NONCE_BYTES), location, plain)
    },
    open(subject, location, sealed) {
      const kid = readFieldKeyId(sealed)
      const dataKey = find(subject)
      if (dataKey === undefined || !bytesEqual(dataKey.kid, kid)) throw explainMissing(kid)
      const plain = decryptField(dataKey.key, location, sealed)
      if (plain !== undefined) return plain
      const text = `the field ${location.path} of ${location.record}, version ${location.version}, was changed or sealed for another place`
      throw new AskeeError('store/field-refused', text, { ...location })
    },
    has: (subject) => find(subject) !== undefined,
    setAside(subject) {
      evict(subject)
      const row = selectKey.get(subject) as KeyRow | undefined
      return row !== undefined && unwrapOrQuarantine(row) === undefined
    },
    damaged: damaged.unreported,
    markReported: damaged.markReported,
    reread: evictAll,
    erase(subject) {
      if (database.inTransaction) {
        throw new AskeeError('store/in-transaction', 'a key can be destroyed only outside of a transaction')
      }
      evict(subject)
      const erased = database.transaction(() => {
        // A damaged key may be partly recoverable, so destroy quarantined keys too.
        const kids = ['vault_keys', 'vault_damaged'].flatMap((table) =>
          database.prepare(`DELETE FROM ${table} WHERE subject = ? RETURNING kid`).pluck().all(subject),
        )
        const insert = database.prepare('INSERT OR IGNORE INTO vault_erased (kid, erased) VALUES (?, ?)')
        for (const kid of kids) insert.run(kid, clock.now())
        return kids.length > 0
      })()
      clearOldPages()
      return erased
    },
    rotate: () =>
      rotations.run(async () => {
        current = await createEpochKey(database, deviceKey, components)
        epochs.set(current.id, current)
        return { rewrapped: await finishRotation() }
      }),
    close() {
      for (const { key } of epochs.values()) key.fill(0)
      epochs.clear()
      evictAll()
    },
  }
}
