import { bytesEqual, errorText, type NodeId } from '@askee/core'
import type { Database, Vault } from '@askee/store'
import { type LogEntry, parseEntry } from './entry.ts'
import { MerkleFrontier } from './frontier.ts'
import { type Hash, leafHash } from './merkle.ts'
import { CheckpointVerifier } from './verify/checkpoints.ts'
import { type ContentCounts, type ContentRow, ContentVerifier } from './verify/contents.ts'
import { FindingCollector, type VerificationFinding } from './verify/findings.ts'
import { type SealedLogPrefix, SealVerifier } from './verify/seals.ts'
import { createEventLoopYielder, type EventLoopYielder, type YielderComponents } from './yielder.ts'

export type { VerificationFinding } from './verify/findings.ts'

export interface VerificationReport {
  readonly entries: number
  readonly checkpoints: number
  /** How many seals (signatures that audit keys made before their destruction) match the log. */
  readonly seals: number
  /** The initial part of the log that the seals prove to be unchanged. Null if `verifyLog` was called without `notedKey`. */
  readonly sealed: SealedLogPrefix | null
  readonly contents: ContentCounts
  /** The first hundred findings. */
  readonly findings: readonly VerificationFinding[]
  readonly found: number
}

export interface VerificationComponents extends YielderComponents {
  readonly database: Database
  readonly vault: Vault
  /** The node that owns the log. Checkpoints signed by any other node are reported as findings. */
  readonly origin: NodeId
}

/** Entries per query. */
const PAGE = 64
/** In checks without hashing or decryption, this many log entries count as one unit of work for `EventLoopYielder`. */
const LIGHT_ENTRIES = 64

/**
 * Verifies the whole audit log, including entries that are appended meanwhile. It checks:
 * - entries against their stored hashes
 * - checkpoints against the recomputed roots
 * - contents against their entries
 * - missing contents against the purge and erasure events
 * If an attacker with all keys rewrote the whole log, only `known` or `notedKey` can reveal that.
 * Verification yields to the event loop, and uses four bits of memory per entry.
 * @param known signed checkpoints that witnesses have stored
 * @param notedKey the ID of an audit key, from a note that was kept outside this machine
 */
export async function verifyLog(
  components: VerificationComponents,
  known: readonly string[] = [],
  notedKey?: string,
): Promise<VerificationReport> {
  const { database, vault, origin } = components
  const yielder = createEventLoopYielder(components)
  // Verify the keys on disk, not cached ones.
  vault.reread()
  const findings = new FindingCollector()
  const tree = new MerkleFrontier()
  const notes = new CheckpointVerifier(database, origin, findings, known)
  const seals = new SealVerifier(database, origin, findings)
  const contents = new ContentVerifier(vault, findings)
  await readEntries(database, { tree, notes, seals, contents, findings, yielder })
  for (let index = 0; index < tree.size; index++) {
    contents.checkRemoved(index)
    if (index % LIGHT_ENTRIES === 0) await yielder.spend(1)
  }
  await findOrphans(database, findings, yielder)
  const sealed = notedKey === undefined ? null : seals.since(notedKey)
  return {
    entries: tree.size,
    checkpoints: notes.checked,
    seals: seals.good,
    sealed,
    contents: contents.counts,
    findings: findings.list(),
    found: findings.count,
  }
}

interface VerificationState {
  readonly tree: MerkleFrontier
  readonly notes: CheckpointVerifier
  readonly seals: SealVerifier
  readonly contents: ContentVerifier
  readonly findings: FindingCollector
  readonly yielder: EventLoopYielder
}

interface Row extends ContentRow {
  readonly idx: number
  readonly entry: Uint8Array
}

async function readEntries(database: Database, state: VerificationState): Promise<void> {
  const { tree, notes, seals, contents, findings, yielder } = state
  const page = database.prepare(
    `SELECT idx, entry, subject, action, at, sealed
     FROM audit_entries LEFT JOIN audit_contents USING (idx) WHERE idx >= ? ORDER BY idx LIMIT ${PAGE}`,
  )
  const stored = new StoredHashes(database)
  notes.load(0)
  await yielder.spend(notes.check(tree) + seals.check(tree))
  for (;;) {
    const rows = page.all(tree.size) as Row[]
    const last = rows.at(-1)
    if (last === undefined) break
    notes.load(last.idx + 1)
    for (const row of rows) {
      if (!(await skipMissing(row.idx, stored, state))) {
        notes.end(tree)
        seals.end(tree)
        return
      }
      const bytes = Uint8Array.from(row.entry)
      const leaf = leafHash(bytes)
      checkHashes(row.idx, tree.add(leaf), stored, findings)
      const entry = tryParseEntry(row.idx, bytes, findings)
      if (entry !== undefined) contents.check(row.idx, entry, row)
      await yielder.spend(1 + notes.check(tree) + seals.check(tree))
    }
  }
  // No await since the last empty query, so nothing can have been signed in between.
  notes.end(tree)
  seals.end(tree)
  const leaves = stored.leaves()
  if (leaves > tree.size && !findings.has('audit/cut-off')) {
    findings.over(
      'audit/cut-off',
      tree.size,
      leaves - 1,
      `there are hashes of ${leaves} entries, the log has ${tree.size}: its end was cut off`,
    )
  }
}

/**
 * Adds the stored leaf hashes of missing entries to the recomputed tree, so that later entries can still be verified.
 * @returns false if such a hash is missing too; verification cannot continue then
 */
async function skipMissing(
  to: number,
  stored: StoredHashes,
  { tree, findings, notes, seals, yielder }: VerificationState,
): Promise<boolean> {
  while (tree.size < to) {
    const leaf = stored.at(0, tree.size)
    if (leaf === undefined) {
      findings.over(
        'audit/entry-missing',
        tree.size,
        to - 1,
        `the entries ${tree.size} to ${to - 1} and their hashes are missing: later entries cannot be verified`,
      )
      return false
    }
    findings.at('audit/entry-missing', tree.size, 'it is missing')
    tree.add(leaf)
    await yielder.spend(1 + notes.check(tree) + seals.check(tree))
  }
  return true
}

function checkHashes(
  index: number,
  completed: readonly Hash[],
  stored: StoredHashes,
  findings: FindingCollector,
): void {
  const level = completed.findIndex((hash, at) => {
    const there = stored.at(at, Math.floor(index / 2 ** at))
    return there === undefined || !bytesEqual(there, hash)
  })
  if (level === 0) findings.at('audit/entry-changed', index, 'it does not match its hash')
  // A changed leaf changes all hashes above it, so report only the first mismatch.
  else if (level > 0 && findings.count === 0) {
    findings.at('audit/hash-changed', index, `a hash of level ${level} was changed`)
  }
}

function tryParseEntry(index: number, bytes: Uint8Array, findings: FindingCollector): LogEntry | undefined {
  try {
    return parseEntry(bytes)
  } catch (error) {
    findings.at('audit/entry-malformed', index, errorText(error))
    return undefined
  }
}

class StoredHashes {
  readonly #select: ReturnType<Database['prepare']>
  readonly #database: Database

  constructor(database: Database) {
    this.#database = database
    this.#select = database.prepare('SELECT hash FROM audit_nodes WHERE level = ? AND idx = ?').pluck()
  }

  at(level: number, index: number): Hash | undefined {
    const hash = this.#select.get(level, index) as Uint8Array | undefined
    return hash === undefined ? undefined : Uint8Array.from(hash)
  }

  /** The number of log entries according to the Merkle tree's stored leaf hashes. */
  leaves(): number {
    const last = this.#database.prepare('SELECT max(idx) FROM audit_nodes WHERE level = 0').pluck().get()
    return 1 + ((last as number | null) ?? -1)
  }
}

/** Reports content rows that belong to no log entry, and entries with a negative index. */
async function findOrphans(
  database: Database,
  findings: FindingCollector,
  yielder: EventLoopYielder,
): Promise<void> {
  const negative = database.prepare('SELECT min(idx) FROM audit_entries').pluck().get() as number | null
  if ((negative ?? 0) < 0)
    findings.at('audit/entry-malformed', negative as number, 'no entry has that number')
  const page = database.prepare(
    `SELECT c.idx AS idx, e.idx IS NULL AS isForeign
     FROM audit_contents AS c LEFT JOIN audit_entries AS e ON e.idx = c.idx
     WHERE c.idx > ? ORDER BY c.idx LIMIT ${LIGHT_ENTRIES}`,
  )
  let after = Number.MIN_SAFE_INTEGER
  for (;;) {
    const rows = page.all(after) as { idx: number; isForeign: number }[]
    for (const { idx, isForeign } of rows) {
      if (isForeign === 1) findings.at('audit/content-foreign', idx, 'this content belongs to no entry')
      after = idx
    }
    if (rows.length < LIGHT_ENTRIES) return
    await yielder.spend(4)
  }
}
