import type { AuditReceipt, Clock } from '@askee/core'
import { type Database, purgeRows, type Vault } from '@askee/store'
import type { AuditLog } from '../log.ts'
import { formatEntryIndexes, MAX_INDEXES_PER_EVENT } from '../removals/positions.ts'
import {
  buildRemovalEventContent,
  ERASURE_EVENT_ACTION,
  PURGE_EVENT_ACTION,
  REMOVAL_EVENT_SUBJECT,
} from '../removals/removal-event.ts'
import { LEGAL_HOLD_SUBJECTS_SQL } from '../schema.ts'
import { createEventLoopYielder, type EventLoopYielder, type YielderComponents } from '../yielder.ts'
import { ERASURE_REQUESTED_ACTION } from './check.ts'
import { findExpiredContents } from './expired.ts'
import { assertNoLegalHold, isUnderLegalHold } from './holds.ts'
import type { ComplianceProfile, RetentionJurisdiction } from './profile.ts'

/**
 * The cost of destroying a key, in the work units of `EventLoopYielder`. Destroying a key waits for the disk, so the cost is set
 * high enough to force a yield every time.
 */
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
  /**
   * The receipt for the audit event that records the erasure. If the erasure needed several events, this is the receipt for the
   * last one.
   */
  readonly receipt: AuditReceipt
}

/** Deletes all event contents that exceed the profile's retention periods; see `Retention.purge`. */
export async function purgeExpiredContents(
  components: RetentionComponents,
  profile: ComplianceProfile,
  region: RetentionJurisdiction,
): Promise<PurgeResult[]> {
  const yielder = createEventLoopYielder(components)
  const context = { ...components, yielder }
  const purged: PurgeResult[] = []
  const waiting = new Map<string, number[]>()
  const flush = async (rule: string, indices: readonly number[]): Promise<void> => {
    waiting.delete(rule)
    purged.push(await purgeBatch(context, `${profile.id}/${rule}`, indices))
  }
  for await (const { rule, index } of findExpiredContents(context, profile, components.clock.now(), region)) {
    const indices = waiting.get(rule.name) ?? []
    waiting.set(rule.name, indices)
    indices.push(index)
    if (indices.length === MAX_INDEXES_PER_EVENT) await flush(rule.name, indices)
  }
  for (const [rule, indices] of [...waiting]) await flush(rule, indices)
  return purged
}

type PurgeContext = RetentionComponents & { readonly yielder: EventLoopYielder }

async function purgeBatch(
  context: PurgeContext,
  rule: string,
  indices: readonly number[],
): Promise<PurgeResult> {
  const { log } = context
  const content = buildRemovalEventContent({ rule }, indices)
  const receipt = await log.append({
    action: PURGE_EVENT_ACTION,
    subject: REMOVAL_EVENT_SUBJECT,
    outcome: 'done',
    content,
  })
  await deleteContents(context, rule, indices, receipt)
  return {
    rule,
    count: indices.length,
    first: indices[0] as number,
    last: indices.at(-1) as number,
    positions: formatEntryIndexes(indices),
    receipt,
  }
}

/**
 * Deletes the contents of the given entries, and destroys the keys of subjects that have no contents left.
 * @param event the audit event, already logged, that lists the entries of this purge
 */
export async function deleteContents(
  { log, database, vault, clock, yielder }: PurgeContext,
  rule: string,
  indices: readonly number[],
  event: Pick<AuditReceipt, 'index'>,
): Promise<void> {
  const list = JSON.stringify(indices)
  // Check holds again in the delete statement, in case one was placed since the event was written.
  const among = `idx IN (SELECT value FROM json_each(?)) AND subject NOT IN (${LEGAL_HOLD_SUBJECTS_SQL})`
  const tags = database
    .prepare(`SELECT DISTINCT subject FROM audit_contents WHERE ${among}`)
    .pluck()
    .all(list) as string[]
  try {
    purgeRows(database, {
      table: 'audit_contents',
      where: among,
      parameters: [list],
      reason: `${rule}, entry ${event.index}`,
      at: clock.now(),
    })
  } catch (error) {
    await cancel(log, PURGE_EVENT_ACTION, event)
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

/** Logs an erasure request and erases the subject unless it is under legal hold; see `Retention.erase`. */
export async function eraseSubject(
  components: RetentionComponents,
  tag: string,
  { subject, reason }: { subject: string; reason: string },
): Promise<ErasureResult> {
  const { log, database } = components
  const outcome = isUnderLegalHold(database, tag) ? 'refused' : 'done'
  const request = await log.append({
    action: ERASURE_REQUESTED_ACTION,
    subject,
    outcome,
    content: { reason },
  })
  assertNoLegalHold(database, tag)
  return destroySubjectKey(components, tag, request)
}

/**
 * Logs which entries belong to the subject, then destroys the subject's key.
 * @param request the log event of the erasure request
 */
export async function destroySubjectKey(
  { log, database, vault }: RetentionComponents,
  tag: string,
  request: AuditReceipt,
): Promise<ErasureResult> {
  const page = database
    .prepare(
      `SELECT idx FROM audit_contents WHERE subject = ? AND idx > ? ORDER BY idx LIMIT ${MAX_INDEXES_PER_EVENT}`,
    )
    .pluck()
  let contents = 0
  let lastListed = -1
  let first: AuditReceipt | undefined
  let receipt = request
  // Loop, so that events written about the subject meanwhile are listed too.
  for (;;) {
    const indices = page.all(tag, lastListed) as number[]
    if (indices.length === 0) break
    // The event lists indexes only, and does not identify the subject.
    const content = buildRemovalEventContent({ request: request.index }, indices)
    receipt = await log.append({
      action: ERASURE_EVENT_ACTION,
      subject: REMOVAL_EVENT_SUBJECT,
      outcome: 'done',
      content,
    })
    first ??= receipt
    contents += indices.length
    lastListed = indices.at(-1) as number
  }
  try {
    // Check again, in case a hold was placed while the events were written.
    assertNoLegalHold(database, tag)
    vault.erase(tag)
  } catch (error) {
    if (first !== undefined && vault.has(tag)) await cancel(log, ERASURE_EVENT_ACTION, first)
    throw error
  }
  return { contents, receipt }
}

/**
 * Logs the cancellation of a purge or erasure that was already logged but then failed. `first` identifies the first audit event
 * of that purge or erasure.
 */
async function cancel(
  log: AuditLog,
  action: typeof PURGE_EVENT_ACTION | typeof ERASURE_EVENT_ACTION,
  first: Pick<AuditReceipt, 'index'>,
): Promise<void> {
  await log.append({
    action,
    subject: REMOVAL_EVENT_SUBJECT,
    outcome: 'failed',
    content: { cancels: first.index },
  })
}
