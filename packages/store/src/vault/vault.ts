import {
  AskeeError,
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
import { DamagedKeyTable, type DamagedVaultKey } from './damaged.ts'
import {
  createEpochKey,
  type EpochKey,
  type KeyWrapper,
  loadEpochKeys,
  unwrapDataKey,
  wrapDataKey,
} from './epochs.ts'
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
  told(kid: Uint8Array): void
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

/** Opens a vault and completes any interrupted key rotation. Errors from the device key are passed on to the caller. */
export async function createVault(components: VaultComponents): Promise<Vault> {
  const { database, deviceKey } = components
  database.pragma('secure_delete = ON')
  const epochs = await loadEpochKeys(database, deviceKey)
  if (epochs.length === 0) epochs.push(await createEpochKey(database, deviceKey, components))
  const vault = new DatabaseVault(components, epochs)
  if (epochs.length > 1) await vault.finishRotation()
  return vault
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

class DatabaseVault implements Vault {
  readonly #components: VaultComponents
  readonly #epochs: Map<string, EpochKey>
  /** Cached data keys by subject, least recently used first. */
  readonly #keys = new Map<string, DataKey>()
  readonly #damaged: DamagedKeyTable
  readonly #selectKey: ReturnType<Database['prepare']>
  #current: EpochKey
  readonly #rotations = new SerialQueue()

  constructor(components: VaultComponents, epochs: readonly EpochKey[]) {
    this.#components = components
    this.#damaged = new DamagedKeyTable(components.database)
    this.#selectKey = components.database.prepare(
      'SELECT kid, subject, epoch, wrapped FROM vault_keys WHERE subject = ?',
    )
    this.#epochs = new Map(epochs.map((epoch) => [epoch.id, epoch]))
    this.#current = epochs.at(-1) as EpochKey
  }

  seal(subject: string, location: FieldLocation, plain: Uint8Array): Uint8Array {
    const { key, kid } = this.#find(subject) ?? this.#create(subject)
    return encryptField(key, kid, this.#components.random.bytes(NONCE_BYTES), location, plain)
  }

  open(subject: string, location: FieldLocation, sealed: Uint8Array): Uint8Array {
    const kid = readFieldKeyId(sealed)
    const dataKey = this.#find(subject)
    if (dataKey === undefined || !bytesEqual(dataKey.kid, kid)) throw this.#explainMissing(kid)
    const plain = decryptField(dataKey.key, location, sealed)
    if (plain !== undefined) return plain
    throw new AskeeError(
      'store/field-refused',
      `the field ${location.path} of ${location.record}, version ${location.version}, was changed or sealed for another place`,
      { ...location },
    )
  }

  has(subject: string): boolean {
    return this.#find(subject) !== undefined
  }

  setAside(subject: string): boolean {
    this.#evict(subject)
    const row = this.#row(subject)
    if (row === undefined || this.#tryUnwrap(row) !== undefined) return false
    this.#damaged.quarantine(row.kid, this.#components.clock.now())
    return true
  }

  damaged(limit: number): readonly DamagedVaultKey[] {
    return this.#damaged.unreported(limit)
  }

  told(kid: Uint8Array): void {
    this.#damaged.markReported(kid)
  }

  reread(): void {
    for (const subject of [...this.#keys.keys()]) this.#evict(subject)
  }

  erase(subject: string): boolean {
    const { database, clock } = this.#components
    if (database.inTransaction) {
      throw new AskeeError('store/in-transaction', 'a key can be destroyed only outside of a transaction')
    }
    this.#evict(subject)
    const erased = database.transaction(() => {
      const kid = database
        .prepare('DELETE FROM vault_keys WHERE subject = ? RETURNING kid')
        .pluck()
        .get(subject)
      // A damaged key may be partly recoverable, so destroy quarantined keys too.
      const kids = [...(kid === undefined ? [] : [kid]), ...this.#damaged.erase(subject)]
      const insert = database.prepare('INSERT OR IGNORE INTO vault_erased (kid, erased) VALUES (?, ?)')
      for (const gone of kids) insert.run(gone, clock.now())
      return kids.length > 0
    })()
    this.#clearOldPages()
    return erased
  }

  rotate(): Promise<{ rewrapped: number }> {
    return this.#rotations.run(async () => {
      const epoch = await createEpochKey(
        this.#components.database,
        this.#components.deviceKey,
        this.#components,
      )
      this.#epochs.set(epoch.id, epoch)
      this.#current = epoch
      return { rewrapped: await this.finishRotation() }
    })
  }

  /** Rewraps all data keys with the current master key, in batches, then destroys the older master keys. */
  async finishRotation(): Promise<number> {
    const { database, timers } = this.#components
    let rewrapped = 0
    for (;;) {
      const batch = this.#rewrapBatch()
      rewrapped += batch
      if (batch === 0) break
      await timers.sleep(0)
    }
    database.prepare('DELETE FROM vault_epochs WHERE id <> ?').run(this.#current.id)
    this.#clearOldPages()
    for (const [id, epoch] of this.#epochs) {
      if (epoch === this.#current) continue
      epoch.key.fill(0)
      this.#epochs.delete(id)
    }
    return rewrapped
  }

  close(): void {
    for (const { key } of this.#epochs.values()) key.fill(0)
    for (const { key } of this.#keys.values()) key.fill(0)
    this.#epochs.clear()
    this.#keys.clear()
  }

  #find(subject: string): DataKey | undefined {
    const cached = this.#keys.get(subject)
    if (cached !== undefined) {
      this.#keys.delete(subject)
      this.#keys.set(subject, cached)
      return cached
    }
    const row = this.#row(subject)
    if (row === undefined) return undefined
    return this.#cache(subject, { kid: Uint8Array.from(row.kid), key: this.#unwrap(row) })
  }

  #row(subject: string): KeyRow | undefined {
    return this.#selectKey.get(subject) as KeyRow | undefined
  }

  #create(subject: string): DataKey {
    if (subject.length === 0 || subject.length > MAX_SUBJECT) {
      throw new AskeeError(
        'store/subject',
        `expected a subject of 1 to ${MAX_SUBJECT} characters, received ${subject.length}`,
      )
    }
    const { database, random } = this.#components
    const made = { kid: random.bytes(DATA_KEY_ID_BYTES), key: random.bytes(KEY_BYTES) }
    const wrapped = wrapDataKey(this.#current, { subject, kid: made.kid }, made.key, random)
    database
      .prepare('INSERT INTO vault_keys (kid, subject, epoch, wrapped) VALUES (?, ?, ?, ?)')
      .run(made.kid, subject, this.#current.id, wrapped)
    return this.#cache(subject, made)
  }

  #cache(subject: string, key: DataKey): DataKey {
    // Do not cache within a transaction: if it rolls back, a key that is not on disk would encrypt later fields.
    if (this.#components.database.inTransaction) return key
    this.#keys.set(subject, key)
    if (this.#keys.size > CACHED_KEYS) this.#evict(this.#keys.keys().next().value as string)
    return key
  }

  #evict(subject: string): void {
    this.#keys.get(subject)?.key.fill(0)
    this.#keys.delete(subject)
  }

  #unwrap(row: KeyRow): Uint8Array {
    const epoch = this.#epochs.get(row.epoch)
    if (epoch === undefined) throw new AskeeError('store/vault-damaged', `the epoch ${row.epoch} is missing`)
    return unwrapDataKey(epoch, row)
  }

  #tryUnwrap(row: KeyRow): Uint8Array | undefined {
    try {
      return this.#unwrap(row)
    } catch (error) {
      if (errorCode(error) === 'store/vault-damaged') return undefined
      throw error
    }
  }

  #rewrapBatch(): number {
    const { database, random, clock } = this.#components
    return database.transaction(() => {
      const rows = database
        .prepare('SELECT kid, subject, epoch, wrapped FROM vault_keys WHERE epoch <> ? LIMIT ?')
        .all(this.#current.id, REWRAP_BATCH) as KeyRow[]
      const update = database.prepare('UPDATE vault_keys SET epoch = ?, wrapped = ? WHERE kid = ?')
      for (const row of rows) {
        const key = this.#tryUnwrap(row)
        if (key === undefined) {
          // A damaged key must not keep the old epoch key alive.
          this.#damaged.quarantine(row.kid, clock.now())
          continue
        }
        update.run(this.#current.id, wrapDataKey(this.#current, row, key, random), row.kid)
        key.fill(0)
      }
      return rows.length
    })()
  }

  /** Checkpoints and truncates the write-ahead log, so that no copy of a deleted key remains in the database files. */
  #clearOldPages(): void {
    const [result] = this.#components.database.pragma('wal_checkpoint(TRUNCATE)') as { busy: number }[]
    if (result?.busy === 0) return
    throw new AskeeError(
      'store/not-settled',
      'the key is destroyed, but another connection still reads: close it and erase again',
    )
  }

  #explainMissing(kid: Uint8Array): AskeeError {
    const { database } = this.#components
    const erased = database.prepare('SELECT erased FROM vault_erased WHERE kid = ?').pluck().get(kid)
    if (erased !== undefined) {
      return new AskeeError('store/erased', 'the key of this field was destroyed: nobody can read it again', {
        erased,
      })
    }
    if (this.#damaged.has(kid)) {
      return new AskeeError(
        'store/vault-damaged',
        `the data key ${toHex(kid)} was damaged and set aside: data sealed with it cannot be read`,
      )
    }
    if (database.prepare('SELECT 1 FROM vault_keys WHERE kid = ?').get(kid) !== undefined) {
      return new AskeeError('store/field-refused', 'the field was sealed for another subject')
    }
    return new AskeeError('store/unknown-key', `no data key ${toHex(kid)} is known here`)
  }
}
