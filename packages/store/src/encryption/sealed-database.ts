import { existsSync } from 'node:fs'
import { basename } from 'node:path'
import { AskeeError } from '@askee/core'
import SQLite from 'better-sqlite3-multiple-ciphers'
import { ACCEPT_RESTORED_COMMAND, asStoreError, damagedFileError, pathError } from '../errors.ts'
import {
  appendGeneration,
  createGenerationTables,
  type DatabaseFingerprint,
  hasGenerationTables,
  readFingerprint,
  readGenerationsFileWriteCount,
} from '../generations/fingerprint.ts'
import type { GenerationsFile, RecordedGeneration } from '../generations/generations.ts'
import { checkIntegrity, checkpointWal, enableDurableCommits } from '../pragmas.ts'
import { type DatabaseKey, deriveDatabaseKey, setConnectionKey } from './cipher.ts'
import { discardPartialEncryptedCopy, encryptPlaintextDatabase } from './encrypt-plain.ts'
import { assertHeaderMatchesKey, detectFileKind, digestOfFile } from './file-header.ts'
import { countCommittedWalFrames, hasCommitsAfter, hasJournal } from './wal.ts'

export interface DatabaseEncryptionOptions {
  /** The 32-byte store key. The database's key is derived from it and from `name`. */
  readonly key: Uint8Array
  /** The name from which the database's key is derived. It must be unique in the store. Default: the file name. */
  readonly name?: string
  /** The file that records each database's newest generation. Without it, a rollback to an older copy goes undetected. */
  readonly generations?: GenerationsFile
  /**
   * What to do if the file is a plaintext database instead of an encrypted one. Default: `refuse`. Anyone could have written a
   * plaintext file, so choose `encrypt` only if the user confirms that the data is theirs.
   */
  readonly plain?: 'refuse' | 'encrypt'
  /** Set this if the database is used with `createDeferredSync`. A power failure may then lose the most recent commits. */
  readonly late?: boolean
  /** Called if commits in the write-ahead log cannot be read, before SQLite discards the log. */
  readonly onLostCommits?: (log: string) => void
}

/**
 * A connection to an encrypted database. Opening verifies the file before SQLite uses it. Closing increments the
 * generation and records the file's digest.
 */
export class SealedDatabase extends SQLite {
  readonly path: string
  readonly #name: string
  readonly #generations: GenerationsFile | undefined

  private constructor(path: string, name: string, generations: GenerationsFile | undefined) {
    super(path)
    this.path = path
    this.#name = name
    this.#generations = generations
  }

  /**
   * Opens or creates a database file.
   * @throws AskeeError `store/wrong-key`, `store/swapped`, `store/damaged`, `store/rolled-back`, `store/not-encrypted`
   */
  static openFile(path: string, sealing: DatabaseEncryptionOptions): SealedDatabase {
    const { generations, name = basename(path) } = sealing
    const key = deriveDatabaseKey(sealing.key, name)
    const recorded = generations?.get(name)
    const inspection = inspectFile(path, key, sealing, recorded)
    // The file may change from here on, so clear its recorded digest. A file that already differs, or is unknown, is
    // opened only to diagnose it.
    const refused =
      inspection.digest === 'differs' || (inspection.kind === 'sealed' && recorded === undefined)
    if (generations !== undefined && !refused && recorded?.file !== null) {
      generations.record(name, { ...(recorded ?? { epoch: '', generation: 0 }), file: null })
    }
    if (inspection.kind === 'plain') encryptPlaintextDatabase(path, key)
    const database = new SealedDatabase(path, name, generations)
    try {
      database.#prepare(key, inspection, recorded, sealing)
      return database
    } catch (error) {
      database.#abandon()
      throw asStoreError(path, error)
    }
  }

  /** Increments the generation, and returns the fingerprint that identifies the state after all earlier commits. */
  advance(): DatabaseFingerprint {
    if (this.inTransaction) {
      // A rollback of the transaction would undo a generation that is already recorded.
      throw new AskeeError('store/in-transaction', 'the generation is raised only outside of a transaction')
    }
    const next = appendGeneration(this, this.#generations?.count())
    this.#record(next, null)
    return next
  }

  /**
   * Closes the database and records the file's digest. If a transaction is still open, no digest is recorded, and the next open
   * treats the database as crashed.
   */
  override close(): this {
    const last = this.open && !this.inTransaction ? this.#checkpointForClose() : undefined
    super.close()
    // A remaining log belongs to another connection, which records the digest when it closes.
    if (last !== undefined && !existsSync(`${this.path}-wal`)) this.#recordClosed(last)
    return this
  }

  #prepare(
    key: DatabaseKey,
    inspection: FileInspection,
    recorded: RecordedGeneration | undefined,
    { onLostCommits }: DatabaseEncryptionOptions,
  ): void {
    setConnectionKey(this, key)
    // Sorting must not spill plaintext rows into temporary files.
    this.pragma('temp_store = MEMORY')
    enableDurableCommits(this)
    const frames = (this.pragma('wal_checkpoint(PASSIVE)') as { log: number }[])[0]?.log ?? 0
    const isShort = inspection.frames > 0 && frames < inspection.frames
    if (onLostCommits && (isShort || hasCommitsAfter(this.path, frames))) onLostCommits(`${this.path}-wal`)
    if (isShort) {
      const why = `${inspection.frames} frames were committed, ${frames} can be read`
      throw damagedFileError(`${this.path}-wal`, why)
    }
    if (inspection.digest === 'unknown') checkIntegrity(this, this.path)
    if (hasGenerationTables(this)) this.#compare(recorded)
    else if (recorded?.epoch) throw rolledBack(this.path, 'has lost its generations')
    if (inspection.digest === 'differs')
      throw damagedFileError(this.path, 'it has changed since it was closed')
    createGenerationTables(this, this.#name)
    this.advance()
  }

  #compare(recorded: RecordedGeneration | undefined): void {
    if (this.#generations === undefined || recorded?.epoch === '') return
    if (recorded === undefined) {
      const why = 'is not in the generations file, which is missing or older than the database'
      throw rolledBack(this.path, why)
    }
    const found = readFingerprint(this)
    if (found.epoch !== recorded.epoch) throw rolledBack(this.path, 'was recreated since it was last seen')
    if (found.generation < recorded.generation) {
      throw rolledBack(this.path, `is at generation ${found.generation}, older than ${recorded.generation}`)
    }
    const counted = readGenerationsFileWriteCount(this)
    if (counted > this.#generations.count()) {
      const what = `is older than ${this.#name}: written ${this.#generations.count()} times, not ${counted}`
      throw rolledBack(this.#generations.path, what)
    }
  }

  #checkpointForClose(): DatabaseFingerprint | undefined {
    try {
      const last = appendGeneration(this, this.#generations?.count())
      return checkpointWal(this, 'TRUNCATE') ? last : undefined
    } catch {
      // Closing must not fail. The next open detects and reports a damaged file or a full disk.
      return undefined
    }
  }

  /** Records the file's digest. If that fails, as on a full disk, the next open verifies every page instead. */
  #recordClosed(last: DatabaseFingerprint): void {
    if (this.#generations === undefined) return
    try {
      this.#record(last, digestOfFile(this.path))
    } catch {}
  }

  #abandon(): void {
    super.close()
  }

  #record({ epoch, generation }: DatabaseFingerprint, file: RecordedGeneration['file']): void {
    this.#generations?.record(this.#name, { epoch, generation, file })
  }
}

interface FileInspection {
  readonly kind: 'new' | 'plain' | 'sealed'
  /** The number of committed frames in the write-ahead log. If SQLite can read fewer frames, the log is damaged. */
  readonly frames: number
  /** Whether the file still has the digest that was recorded when the database was last closed. */
  readonly digest: 'same' | 'differs' | 'unknown'
}

/** Checks a database file's header, journal and digest before SQLite opens it. */
function inspectFile(
  path: string,
  key: DatabaseKey,
  { key: storeKey, plain = 'refuse', late = false }: DatabaseEncryptionOptions,
  recorded: RecordedGeneration | undefined,
): FileInspection {
  discardPartialEncryptedCopy(path)
  const kind = detectFileKind(path)
  const known = recorded !== undefined && recorded.epoch !== ''
  if (kind === 'missing' || kind === 'empty') {
    if (known) throw rolledBack(path, `is ${kind}, though generation ${recorded.generation} was seen`)
    return { kind: 'new', frames: 0, digest: 'same' }
  }
  if (kind === 'plain') {
    if (known) throw notEncrypted(path, 'is a plain database in the place of an encrypted one')
    if (plain === 'refuse') throw notEncrypted(path, 'is a plain database, which anybody could have written')
    return { kind: 'plain', frames: 0, digest: 'same' }
  }
  // Power failed while the file was being created; SQLite rolls it back to empty.
  if (recorded?.epoch === '' && hasJournal(path)) return { kind: 'sealed', frames: 0, digest: 'unknown' }
  assertHeaderMatchesKey(path, key, storeKey)
  if (recorded === undefined || recorded.file === null) {
    return { kind: 'sealed', frames: countCommittedWalFrames(path, late), digest: 'unknown' }
  }
  if (hasJournal(path)) throw damagedFileError(path, 'it was closed cleanly, but it has a journal file')
  const { bytes, sha256 } = digestOfFile(path)
  const same = bytes === recorded.file.bytes && sha256 === recorded.file.sha256
  return { kind: 'sealed', frames: 0, digest: same ? 'same' : 'differs' }
}

function rolledBack(path: string, why: string): AskeeError {
  const remedy = `Put the newest copy back; if you put this one there yourself: ${ACCEPT_RESTORED_COMMAND}`
  return pathError('store/rolled-back', path, `${why}. ${remedy}`)
}

function notEncrypted(path: string, why: string): AskeeError {
  const remedy = 'Put the encrypted one back, or remove this one; if it is your own, from an earlier version'
  return pathError('store/not-encrypted', path, `${why}. ${remedy}: ${ACCEPT_RESTORED_COMMAND}`)
}
