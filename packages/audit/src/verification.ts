import { bytesEqual, errorText, type NodeId } from '@askee/core'
import type { Database, Vault } from '@askee/store'
import { type LogEntry, parseEntry } from './entry.ts'
import { MerkleFrontier } from './frontier.ts'
import { type Hash, leafHash } from './merkle.ts'
import { createCheckpointVerifier } from './verify/checkpoints.ts'
import { type ContentCounts, type ContentRow, createContentVerifier } from './verify/contents.ts'
import { FindingCollector, type VerificationFinding } from './verify/findings.ts'
import { createSealVerifier, type SealedLogPrefix } from './verify/seals.ts'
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
  const state = { database, origin, tree, findings }
  const notes = createCheckpointVerifier(state, known)
  const seals = createSealVerifier(state)
  const contents = createContentVerifier(vault, findings)
  const selectHash = database.prepare('SELECT hash FROM audit_nodes WHERE level = ? AND idx = ?').pluck()
  const storedHash = (level: number, index: number) => selectHash.get(level, index) as Hash | undefined

  /**
   * Adds the stored leaf hashes of missing entries to the recomputed tree, so that later entries can still be verified.
   * @returns false if such a hash is missing too; verification cannot continue then
   */
  async function skipMissing(to: number): Promise<boolean> {
    while (tree.size < to) {
      const leaf = storedHash(0, tree.size)
      if (leaf === undefined) {
        const text = `the entries ${tree.size} to ${to - 1} and their hashes are missing: later entries cannot be verified`
        findings.over('audit/entry-missing', tree.size, to - 1, text)
        return false
      }
      findings.at('audit/entry-missing', tree.size, 'it is missing')
      tree.add(Uint8Array.from(leaf))
      await yielder.spend(1 + notes.check() + seals.check())
    }
    return true
  }

  function checkEntry(row: Row): void {
    const bytes = Uint8Array.from(row.entry)
    const level = tree.add(leafHash(bytes)).findIndex((hash, at) => {
      const stored = storedHash(at, Math.floor(row.idx / 2 ** at))
      return stored === undefined || !bytesEqual(stored, hash)
    })
    if (level === 0) findings.at('audit/entry-changed', row.idx, 'it does not match its hash')
    // A changed leaf changes all hashes above it, so report only the first mismatch.
    else if (level > 0 && findings.count === 0) {
      findings.at('audit/hash-changed', row.idx, `a hash of level ${level} was changed`)
    }
    const entry = tryParseEntry(row.idx, bytes, findings)
    if (entry !== undefined) contents.check(row.idx, entry, row)
  }

  const page = database.prepare(
    `SELECT idx, entry, subject, action, at, sealed
     FROM audit_entries LEFT JOIN audit_contents USING (idx) WHERE idx >= ? ORDER BY idx LIMIT ${PAGE}`,
  )
  notes.load(0)
  await yielder.spend(notes.check() + seals.check())
  let canContinue = true
  while (canContinue) {
    const rows = page.all(tree.size) as Row[]
    const last = rows.at(-1)
    if (last === undefined) break
    notes.load(last.idx + 1)
    for (const row of rows) {
      canContinue = await skipMissing(row.idx)
      if (!canContinue) break
      checkEntry(row)
      await yielder.spend(1 + notes.check() + seals.check())
    }
  }
  // No await since the last empty query, so nothing can have been signed in between.
  notes.end()
  seals.end()
  if (canContinue) findSurplusHashes(database, tree.size, findings)
  for (let index = 0; index < tree.size; index++) {
    contents.checkRemoved(index)
    if (index % LIGHT_ENTRIES === 0) await yielder.spend(1)
  }
  await findOrphans(database, findings, yielder)
  const sealed = notedKey === undefined ? null : seals.since(notedKey)
  return {
    entries: tree.size,
    checkpoints: notes.checked(),
    seals: seals.good.length,
    sealed,
    contents: contents.counts,
    findings: findings.list(),
    found: findings.count,
  }
}

interface Row extends ContentRow {
  readonly idx: number
  readonly entry: Uint8Array
}

/** Reports a truncated log if it has more leaf hashes than its `size` entries. Skips a truncation that is already reported. */
function findSurplusHashes(database: Database, size: number, findings: FindingCollector): void {
  const last = database.prepare('SELECT max(idx) FROM audit_nodes WHERE level = 0').pluck().get()
  const leaves = 1 + ((last as number | null) ?? -1)
  if (leaves > size && !findings.has('audit/cut-off')) {
    findings.cutOff(`there are hashes of ${leaves} entries`, leaves, size)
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

/** Reports content rows that belong to no log entry, and entries with a negative index. */
async function findOrphans(
  database: Database,
  findings: FindingCollector,
  yielder: EventLoopYielder,
): Promise<void> {
  const negative = database.prepare('SELECT min(idx) FROM audit_entries').pluck().get() as number | null
  if (negative !== null && negative < 0)
    findings.at('audit/entry-malformed', negative, 'no entry has that number')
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
