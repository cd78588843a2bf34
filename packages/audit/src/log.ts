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
import type { Database, Vault } from '@askee/store'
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
import { SubtreeHashStore } from './stored-subtrees.ts'
import { createSubjectHasher, type SubjectHasher } from './subject.ts'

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
  /** The number of entries on disk. */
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
  /**
   * The indexes of a subject's entries, in ascending order. Only entries before index `before` count, and only the newest `limit`
   * of those are returned.
   */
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

type Statement = ReturnType<Database['prepare']>

interface PendingEvent {
  readonly event: AuditEvent
  readonly resolve: (receipt: AuditReceipt) => void
  readonly reject: (error: unknown) => void
}

export function createAuditLog(components: AuditLogComponents, init: AuditLogInit): AuditLog {
  return new DatabaseLog(components, init)
}

class DatabaseLog implements AuditLog {
  readonly #components: AuditLogComponents
  readonly #subtrees: SubtreeHashStore
  readonly #tag: SubjectHasher
  readonly #insertEntry: Statement
  readonly #insertContent: Statement
  readonly #selectEntry: Statement
  readonly #selectContent: Statement
  #waiting: PendingEvent[] = []
  #writing = false
  #size: number

  constructor(components: AuditLogComponents, init: AuditLogInit) {
    this.#components = components
    this.#tag = createSubjectHasher(init.subjectKey)
    this.#subtrees = new SubtreeHashStore(components.database)
    this.#insertEntry = components.database.prepare('INSERT INTO audit_entries VALUES (?, ?)')
    this.#insertContent = components.database.prepare('INSERT INTO audit_contents VALUES (?, ?, ?, ?, ?)')
    this.#selectEntry = components.database.prepare('SELECT entry FROM audit_entries WHERE idx = ?').pluck()
    this.#selectContent = components.database.prepare(
      'SELECT subject, sealed FROM audit_contents WHERE idx = ?',
    )
    this.#size = components.database.prepare('SELECT count(*) FROM audit_entries').pluck().get() as number
  }

  append(event: AuditEvent): Promise<AuditReceipt> {
    return new Promise((resolve, reject) => {
      assertValidAuditEvent(event)
      this.#waiting.push({ event, resolve, reject })
      if (this.#writing) return
      this.#writing = true
      // Defer, so that events appended in the same turn share a transaction.
      queueMicrotask(() => this.#drain())
    })
  }

  #drain(): void {
    this.#writing = false
    while (this.#waiting.length > 0) this.#write(this.#waiting.splice(0, MAX_BATCH))
  }

  #write(batch: readonly PendingEvent[]): void {
    const { database, vault } = this.#components
    const before = this.#size
    try {
      const tags = batch.map(({ event }) => this.#tag(event.subject))
      const damaged = tags.filter((tag) => !isKeyUsable(vault, tag))
      const receipts = database.transaction(() => {
        for (const tag of damaged) vault.setAside(tag)
        this.#logDamagedKeys()
        return batch.map(({ event }, i) => this.#add(event, tags[i] as string))
      })()
      this.#subtrees.written()
      for (const [i, { resolve }] of batch.entries()) resolve(receipts[i] as AuditReceipt)
    } catch (error) {
      this.#size = before
      this.#subtrees.written()
      // Retry one by one, so that a bad event does not fail the others. A disk error fails them all.
      if (error instanceof AskeeError && batch.length > 1) for (const one of batch) this.#write([one])
      else for (const { reject } of batch) reject(error)
    }
  }

  /** Logs the damage to each vault key whose damage is not in the log yet, so that no data loss goes unrecorded. */
  #logDamagedKeys(): void {
    const { vault, database } = this.#components
    if (vault.damaged(1).length === 0) return
    const own = this.#tag(DAMAGE_SUBJECT)
    if (!isKeyUsable(vault, own)) vault.setAside(own)
    const damaged = vault.damaged(MAX_DAMAGED_KEYS_PER_BATCH)
    const about = database.prepare(
      'SELECT count(*) AS contents, min(idx) AS first, max(idx) AS last FROM audit_contents WHERE subject = ?',
    )
    for (const { kid, subject, at } of damaged) {
      const concerned = about.get(subject) as { contents: number; first: number | null; last: number | null }
      const content = { key: toHex(kid), found: at, ...concerned }
      this.#add({ action: KEY_DAMAGED, subject: DAMAGE_SUBJECT, outcome: 'failed', content }, own)
      vault.told(kid)
    }
  }

  #add(event: AuditEvent, subject: string): AuditReceipt {
    const { vault, clock, random } = this.#components
    const index = this.#size
    const at = clock.now()
    const { entry, content } = composeLogEntry(event, at, random.bytes(SALT_BYTES))
    const sealed = vault.seal(subject, eventContentAssociatedData(index), content)
    const leaf = leafHash(entry)
    this.#insertEntry.run(index, entry)
    this.#insertContent.run(index, subject, event.action, at, sealed)
    this.#subtrees.add(index, hashNewlyCompletedSubtrees(index, leaf, this.#subtrees))
    this.#size++
    return { index, leaf: toHex(leaf) }
  }

  size(): number {
    return this.#size
  }

  root(size = this.#size): Hash {
    this.#checkSize(size)
    return merkleRootHash(size, this.#subtrees)
  }

  read(index: number): DecryptedLogEntry {
    const entry = parseEntry(this.#entryBytes(index))
    const content = this.content(index)
    return { index, entry, event: typeof content === 'string' ? content : parseEventContent(content, entry) }
  }

  content(index: number): Uint8Array | 'erased' | 'purged' {
    const { vault } = this.#components
    const row = this.#selectContent.get(index) as { subject: string; sealed: Uint8Array } | undefined
    if (row === undefined) {
      this.#entryBytes(index)
      return 'purged'
    }
    try {
      return vault.open(row.subject, eventContentAssociatedData(index), Uint8Array.from(row.sealed))
    } catch (error) {
      if (errorCode(error) === 'store/erased') return 'erased'
      throw error
    }
  }

  about(subject: string, limit = MAX_ABOUT, before = Number.MAX_SAFE_INTEGER): readonly number[] {
    const newest = this.#components.database
      .prepare('SELECT idx FROM audit_contents WHERE subject = ? AND idx < ? ORDER BY idx DESC LIMIT ?')
      .pluck()
      .all(this.#tag(subject), before, limit) as number[]
    return newest.reverse()
  }

  prove(index: number, size = this.#size): InclusionProof {
    this.#checkSize(size)
    const entry = this.#entryBytes(index)
    return { index, size, entry, hashes: inclusionProof(index, size, this.#subtrees) }
  }

  proveGrowth(first: number, second = this.#size): readonly Hash[] {
    this.#checkSize(second)
    return consistencyProof(first, second, this.#subtrees)
  }

  #entryBytes(index: number): Uint8Array {
    const entry = this.#selectEntry.get(index)
    if (entry !== undefined) return Uint8Array.from(entry as Uint8Array)
    const there = this.#size === 0 ? 'no entry yet' : `the entries 0 to ${this.#size - 1}`
    throw new AskeeError('audit/range', `there is no entry ${index}: the log has ${there}`)
  }

  #checkSize(size: number): void {
    if (Number.isSafeInteger(size) && size >= 0 && size <= this.#size) return
    throw new AskeeError('audit/range', `the log has ${this.#size} entries, received a size of ${size}`)
  }
}

/**
 * Returns false if the subject's vault key is damaged. Call it outside a transaction: only then does the vault cache the key that
 * it reads.
 */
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
