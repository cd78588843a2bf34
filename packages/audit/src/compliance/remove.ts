import { type AuditEvent, type AuditReceipt, type Clock, confirmedTime, getOrInsert } from '@askee/core'
import { type Database, purgeRows, type Vault } from '@askee/store'
import { attemptOr } from '../errors.ts'
import type { AuditLog } from '../log.ts'
import { expandRanges, MAX_INDEXES_PER_EVENT } from '../removals/positions.ts'
import {
  describeRemovedEntries,
  ERASURE_EVENT_ACTION,
  IS_REMOVAL_EVENT_SQL,
  PURGE_EVENT_ACTION,
  REMOVAL_EVENT_SUBJECT,
  readRemoval,
} from '../removals/removal-event.ts'
import { createEventLoopYielder, type YielderComponents } from '../yielder.ts'
import { ERASURE_REQUESTED_ACTION } from './check.ts'
import { assertNoLegalHold, holdsOn, relinkHoldsAfterCrash } from './holds.ts'
import type { ComplianceProfile, RetentionJurisdiction } from './profile.ts'
import { findExpiredContents, LEGAL_HOLD_SUBJECTS_SQL, type Scan, tryReadEvent } from './scan.ts'

/** Selects the contents whose indexes are in a JSON array, unless they are under legal hold. */
const LISTED_AND_NOT_HELD = `idx IN (SELECT value FROM json_each(?)) AND subject NOT IN (${LEGAL_HOLD_SUBJECTS_SQL})`
/** The cost of destroying a key, in `EventLoopYielder` units. It waits for the disk, so the value always forces a yield. */
const ERASE_UNITS = 1_000

export interface RetentionComponents extends YielderComponents {
  readonly log: AuditLog
  readonly database: Database
  readonly vault: Vault
  readonly clock: Clock
}

/** One batch of purged contents, and the log event that records it. */
export interface PurgeResult {
  readonly rule: string
  readonly count: number
  readonly first: number
  readonly last: number
  /** The indexes of the purged entries as ranges, such as `1-4,9`. */
  readonly positions: string
  readonly receipt: AuditReceipt
}

/** The outcome of an erasure. `contents` is the number of event contents that became unreadable. */
export interface ErasureResult {
  readonly contents: number
  /** The receipt for the audit event that records the erasure, or for the last one if it needed several. */
  readonly receipt: AuditReceipt
}

/** Deletes all event contents that exceed the profile's retention periods; see `RetentionService.purge`. */
export async function purgeExpiredContents(
  components: RetentionComponents,
  profile: ComplianceProfile,
  region: RetentionJurisdiction,
): Promise<PurgeResult[]> {
  const { log, clock } = components
  const scan = {
    ...components,
    profile,
    region,
    now: confirmedTime(clock),
    yielder: createEventLoopYielder(components),
  }
  const purged: PurgeResult[] = []
  const waiting = new Map<string, number[]>()
  const flush = async (name: string, indices: readonly number[]): Promise<void> => {
    waiting.delete(name)
    const batch = { rule: `${profile.id}/${name}`, ...describeRemovedEntries(indices) }
    const receipt = await logRemoval(log, PURGE_EVENT_ACTION, 'done', batch)
    await deleteContents(scan, batch.rule, indices, receipt.index)
    purged.push({ ...batch, receipt })
  }
  for await (const { rule, index } of findExpiredContents(scan)) {
    const indices = getOrInsert(waiting, rule, () => [])
    indices.push(index)
    if (indices.length === MAX_INDEXES_PER_EVENT) await flush(rule, indices)
  }
  for (const [rule, indices] of [...waiting]) await flush(rule, indices)
  return purged
}

/**
 * Deletes the contents of the given entries, and destroys the keys of subjects that have no contents left.
 * @param event the index of the audit event, already logged, that lists the entries of this purge
 */
async function deleteContents(
  { log, database, vault, clock, yielder }: RetentionComponents & Scan,
  rule: string,
  indices: readonly number[],
  event: number,
): Promise<void> {
  const tags = subjectsNotHeld(database, indices)
  try {
    purgeRows(database, {
      table: 'audit_contents',
      // Check holds again, in case one was placed since the event was written.
      where: LISTED_AND_NOT_HELD,
      parameters: [JSON.stringify(indices)],
      reason: `${rule}, entry ${event}`,
      at: clock.now(),
    })
  } catch (error) {
    await logRemoval(log, PURGE_EVENT_ACTION, 'failed', { cancels: event })
    throw error
  }
  const left = database.prepare('SELECT 1 FROM audit_contents WHERE subject = ?')
  for (const tag of tags) {
    await yielder.spend(ERASE_UNITS)
    // Destroying the unused key also makes copies elsewhere unreadable.
    if (left.get(tag) === undefined) vault.erase(tag)
  }
  database.pragma('wal_checkpoint(TRUNCATE)')
}

/** Logs an erasure request and erases the subject unless it is under legal hold; see `RetentionService.erase`. */
export async function eraseSubject(
  components: RetentionComponents,
  tag: string,
  { subject, reason }: { subject: string; reason: string },
): Promise<ErasureResult> {
  const { log, database } = components
  const outcome = holdsOn(database, tag).length > 0 ? 'refused' : 'done'
  const content = { reason }
  const request = await log.append({ action: ERASURE_REQUESTED_ACTION, subject, outcome, content })
  assertNoLegalHold(database, tag)
  return destroySubjectKey(components, tag, request)
}

/** Logs which entries belong to the subject, then destroys the subject's key. `request` is the erasure request's event. */
async function destroySubjectKey(
  { log, database, vault }: RetentionComponents,
  tag: string,
  request: AuditReceipt,
): Promise<ErasureResult> {
  const sql = `SELECT idx FROM audit_contents WHERE subject = ? AND idx > ? ORDER BY idx LIMIT ${MAX_INDEXES_PER_EVENT}`
  const page = database.prepare(sql).pluck()
  let contents = 0
  let lastListed = -1
  let first: AuditReceipt | undefined
  let receipt = request
  // Loop, so that events written about the subject meanwhile are listed too.
  for (;;) {
    const indices = page.all(tag, lastListed) as number[]
    if (indices.length === 0) break
    // The event lists indexes only, and does not identify the subject.
    const content = { request: request.index, ...describeRemovedEntries(indices) }
    receipt = await logRemoval(log, ERASURE_EVENT_ACTION, 'done', content)
    first ??= receipt
    contents += indices.length
    lastListed = content.last
  }
  try {
    // Check again, in case a hold was placed while the events were written.
    assertNoLegalHold(database, tag)
    vault.erase(tag)
  } catch (error) {
    if (first !== undefined && vault.has(tag)) {
      await logRemoval(log, ERASURE_EVENT_ACTION, 'failed', { cancels: first.index })
    }
    throw error
  }
  return { contents, receipt }
}

/** Completes a purge or erasure that a crash interrupted, and returns whether there was one. */
export async function resumeInterruptedRemoval(components: RetentionComponents): Promise<boolean> {
  const { log, database } = components
  relinkHoldsAfterCrash(log, database)
  const newest = database.prepare(`SELECT max(idx) FROM audit_contents WHERE ${IS_REMOVAL_EVENT_SQL}`)
  const index = newest.pluck().get() as number | null
  if (index === null) return false
  // An unreadable event removes nothing. Verification reports it.
  const removal = attemptOr(() => readRemoval(log, index)?.removal, undefined)
  if (removal === undefined || removal.kind === 'cancelled') return false
  const left = expandRanges(removal.ranges).filter((position) => {
    const event = tryReadEvent(log, position)
    return event !== 'erased' && event !== 'purged'
  })
  const tags = subjectsNotHeld(database, left)
  if (tags.length === 0) return false
  if (removal.kind === 'purged') {
    const scan = { ...components, yielder: createEventLoopYielder(components) }
    await deleteContents(scan, removal.rule, left, index)
    return true
  }
  // Log the erasure again, to include events written about the subject since.
  for (const tag of tags) await destroySubjectKey(components, tag, { index: removal.request, leaf: '' })
  return true
}

function subjectsNotHeld(database: Database, indices: readonly number[]): string[] {
  const select = database.prepare(`SELECT DISTINCT subject FROM audit_contents WHERE ${LISTED_AND_NOT_HELD}`)
  return select.pluck().all(JSON.stringify(indices)) as string[]
}

/** Logs a purge or erasure. The outcome `failed` cancels one that was logged but could not be carried out. */
function logRemoval(
  log: AuditLog,
  action: AuditEvent['action'],
  outcome: 'done' | 'failed',
  content: AuditEvent['content'],
): Promise<AuditReceipt> {
  return log.append({ action, subject: REMOVAL_EVENT_SUBJECT, outcome, content })
}
