import {
  AskeeError,
  type AuditEvent,
  type AuditReceipt,
  type AuditSink,
  type Clock,
  errorCode,
  type Random,
  toHex,
} from '@askee/core'
import { commitInBackground, type Database, type Vault, whenSynced } from '@askee/store'
import {
  assertValidAuditEvent,
  composeLogEntry,
  type LogEntry,
  parseEntry,
  parseEventContent,
  SALT_BYTES,
} from './entry.ts'
import {
  consistencyProof,
  type Hash,
  hashNewlyCompletedSubtrees,
  inclusionProof,
  leafHash,
  merkleRootHash,
} from './merkle.ts'
import { createSubjectHasher } from './subject.ts'

/** Maximum events per transaction. A batch shares one disk sync. */
const MAX_BATCH = 500

/** How many log positions `AuditLog.about` returns for one subject by default. */
const MAX_ABOUT = 1_000
/** Maximum number of audit events about damaged encryption keys that one transaction writes. */
const MAX_DAMAGED_KEYS_PER_BATCH = 100
/** The `action` of the audit event that reports a damaged encryption key and the number of event contents lost with it. */
const KEY_DAMAGED = 'audit.key-damaged'
const DAMAGE_SUBJECT = 'audit-damage'

export interface AuditLogComponents {
  /** The log's database, which must be opened with `AUDIT_MIGRATIONS`. */
  readonly database: Database
  /** Encrypts the event contents. The vault must store its keys in `database`. */
  readonly vault: Vault
  readonly clock: Clock
  readonly random: Random
}

export interface AuditLogInit {
  /** A 32-byte HMAC key with which subjects are pseudonymized in the database. */
  readonly subjectKey: Uint8Array
}

export interface DecryptedLogEntry {
  readonly index: number
  readonly entry: LogEntry
  /** The event, or why it is no longer readable. */
  readonly event: AuditEvent | 'erased' | 'purged'
}

export interface InclusionProof {
  readonly index: number
  readonly size: number
  /** The encoded log entry whose inclusion is proven. `leafHash(entry)` is its leaf in the Merkle tree. */
  readonly entry: Uint8Array
  readonly hashes: readonly Hash[]
}

/** One node's append-only audit log (AUD-1). */
export interface AuditLog extends AuditSink {
  /** The number of committed entries. */
  size(): number
  /**
   * The root hash of the first `size` entries, by default all.
   * @throws AskeeError `audit/range`
   */
  root(size?: number): Hash
  /**
   * Returns the entry at `index` with its decrypted event.
   * @throws AskeeError `audit/range`, `audit/content`, `store/*`
   */
  read(index: number): DecryptedLogEntry
  /**
   * Returns an entry's decrypted but unparsed content, or why it is gone. `parseEventContent` verifies and decodes it.
   * @throws AskeeError `audit/range`, `store/*`
   */
  content(index: number): Uint8Array | 'erased' | 'purged'
  /** The indexes of the subject's newest `limit` entries before index `before`, in ascending order. */
  about(subject: string, limit?: number, before?: number): readonly number[]
  /**
   * Proves that entry `index` is in the Merkle tree of the first `size` entries, by default all.
   * @throws AskeeError `audit/range`
   */
  prove(index: number, size?: number): InclusionProof
  /**
   * Proves that the log only grew from `first` entries to `second` entries (a Merkle consistency proof).
   * @throws AskeeError `audit/range`
   */
  proveGrowth(first: number, second?: number): readonly Hash[]
}

interface PendingEvent {
  readonly event: AuditEvent
  readonly resolve: (receipt: AuditReceipt) => void
  readonly reject: (error: unknown) => void
}

export function createAuditLog(components: AuditLogComponents, init: AuditLogInit): AuditLog {
  const { database, vault, clock, random } = components
  const tagOf = createSubjectHasher(init.subjectKey)
  const selectHash = database.prepare('SELECT hash FROM audit_nodes WHERE level = ? AND idx = ?').pluck()
  const insertHash = database.prepare('INSERT INTO audit_nodes VALUES (?, ?, ?)')
  const insertEntry = database.prepare('INSERT INTO audit_entries VALUES (?, ?)')
  const insertContent = database.prepare('INSERT INTO audit_contents VALUES (?, ?, ?, ?, ?)')
  const selectEntry = database.prepare('SELECT entry FROM audit_entries WHERE idx = ?').pluck()
  const selectContent = database.prepare('SELECT subject, sealed FROM audit_contents WHERE idx = ?')
  const waiting: PendingEvent[] = []
  let isScheduled = false
  let logSize = database.prepare('SELECT count(*) FROM audit_entries').pluck().get() as number

  /** Caches the subtree hashes written in the current transaction. */
  const newHashes = new Map<string, Hash>()
  const subtrees = {
    at(level: number, index: number): Hash {
      const hash = newHashes.get(`${level}/${index}`) ?? (selectHash.get(level, index) as Hash | undefined)
      if (hash !== undefined) return Uint8Array.from(hash)
      const text = `the log lacks the hash ${index} of level ${level}`
      throw new AskeeError('audit/damaged', text, { level, index })
    },
  }

  function write(batch: readonly PendingEvent[]): void {
    const before = logSize
    try {
      const tags = batch.map(({ event }) => tagOf(event.subject))
      const damaged = tags.filter((tag) => !isKeyUsable(vault, tag))
      const commit = database.transaction(() => {
        for (const tag of damaged) vault.setAside(tag)
        logDamagedKeys()
        return batch.map(({ event }, i) => add(event, tags[i] as string))
      })
      const receipts = commitInBackground(database, commit)
      newHashes.clear()
      const synced = whenSynced(database)
      for (const [i, { resolve, reject }] of batch.entries())
        synced.then(() => resolve(receipts[i] as AuditReceipt), reject)
    } catch (error) {
      logSize = before
      newHashes.clear()
      // Retry one by one, so that a bad event does not fail the others. A disk error fails them all.
      if (error instanceof AskeeError && batch.length > 1) for (const one of batch) write([one])
      else for (const { reject } of batch) reject(error)
    }
  }

  /** Logs the damage to each vault key whose damage is not in the log yet, so that no data loss goes unrecorded. */
  function logDamagedKeys(): void {
    if (vault.damaged(1).length === 0) return
    const own = tagOf(DAMAGE_SUBJECT)
    if (!isKeyUsable(vault, own)) vault.setAside(own)
    const damaged = vault.damaged(MAX_DAMAGED_KEYS_PER_BATCH)
    const about = database.prepare(
      'SELECT count(*) AS contents, min(idx) AS first, max(idx) AS last FROM audit_contents WHERE subject = ?',
    )
    for (const { kid, subject, at } of damaged) {
      const concerned = about.get(subject) as { contents: number; first: number | null; last: number | null }
      const content = { key: toHex(kid), found: at, ...concerned }
      add({ action: KEY_DAMAGED, subject: DAMAGE_SUBJECT, outcome: 'failed', content }, own)
      vault.markReported(kid)
    }
  }

  function add(event: AuditEvent, subject: string): AuditReceipt {
    const index = logSize
    const at = clock.now()
    const { entry, content } = composeLogEntry(event, at, random.bytes(SALT_BYTES))
    const sealed = vault.seal(subject, eventContentAssociatedData(index), content)
    const leaf = leafHash(entry)
    insertEntry.run(index, entry)
    insertContent.run(index, subject, event.action, at, sealed)
    for (const [level, hash] of hashNewlyCompletedSubtrees(index, leaf, subtrees).entries()) {
      const position = Math.floor(index / 2 ** level)
      insertHash.run(level, position, hash)
      newHashes.set(`${level}/${position}`, hash)
    }
    logSize++
    return { index, leaf: toHex(leaf) }
  }

  function entryBytes(index: number): Uint8Array {
    const entry = selectEntry.get(index)
    if (entry !== undefined) return Uint8Array.from(entry as Uint8Array)
    const there = logSize === 0 ? 'no entry yet' : `the entries 0 to ${logSize - 1}`
    throw new AskeeError('audit/range', `there is no entry ${index}: the log has ${there}`)
  }

  function checkedSize(size: number): number {
    if (Number.isSafeInteger(size) && size >= 0 && size <= logSize) return size
    throw new AskeeError('audit/range', `the log has ${logSize} entries, received a size of ${size}`)
  }

  const log: AuditLog = {
    append: (event) =>
      new Promise((resolve, reject) => {
        assertValidAuditEvent(event)
        waiting.push({ event, resolve, reject })
        if (isScheduled) return
        isScheduled = true
        // Defer, so that events appended in the same turn share a transaction.
        queueMicrotask(() => {
          isScheduled = false
          while (waiting.length > 0) write(waiting.splice(0, MAX_BATCH))
        })
      }),
    size: () => logSize,
    root: (size = logSize) => merkleRootHash(checkedSize(size), subtrees),
    read(index) {
      const entry = parseEntry(entryBytes(index))
      const content = log.content(index)
      const event = typeof content === 'string' ? content : parseEventContent(content, entry)
      return { index, entry, event }
    },
    content(index) {
      const row = selectContent.get(index) as { subject: string; sealed: Uint8Array } | undefined
      if (row === undefined) {
        entryBytes(index)
        return 'purged'
      }
      try {
        return vault.open(row.subject, eventContentAssociatedData(index), Uint8Array.from(row.sealed))
      } catch (error) {
        if (errorCode(error) === 'store/erased') return 'erased'
        throw error
      }
    },
    about(subject, limit = MAX_ABOUT, before = Number.MAX_SAFE_INTEGER) {
      const sql = 'SELECT idx FROM audit_contents WHERE subject = ? AND idx < ? ORDER BY idx DESC LIMIT ?'
      return database.prepare(sql).pluck().all(tagOf(subject), before, limit).reverse() as number[]
    },
    prove(index, size = logSize) {
      checkedSize(size)
      return { index, size, entry: entryBytes(index), hashes: inclusionProof(index, size, subtrees) }
    },
    proveGrowth: (first, second = logSize) => consistencyProof(first, checkedSize(second), subtrees),
  }
  return log
}

/** Whether the subject's vault key is undamaged. Call it outside a transaction: only then does the vault cache the key. */
function isKeyUsable(vault: Vault, tag: string): boolean {
  try {
    vault.has(tag)
    return true
  } catch (error) {
    if (errorCode(error) === 'store/vault-damaged') return false
    throw error
  }
}

/** The associated data that binds an encrypted content to its log entry. */
export function eventContentAssociatedData(index: number) {
  return { record: `audit/${index}`, path: 'content', version: 1 }
}
