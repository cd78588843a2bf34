import type { AuditEvent, Timestamp } from '@askee/core'
import { DAY } from '@askee/core/units'
import type { Database } from '@askee/store'
import { attemptOr } from '../errors.ts'
import type { AuditLog } from '../log.ts'
import type { EventLoopYielder } from '../yielder.ts'
import {
  type ComplianceProfile,
  findRetentionRule,
  type RetentionJurisdiction,
  regionSchema,
} from './profile.ts'

/** A subquery for the subjects under legal hold. */
export const LEGAL_HOLD_SUBJECTS_SQL = 'SELECT subject FROM audit_legal_holds WHERE released IS NULL'

/** Rows per query. */
const PAGE = 128
/** The cost of scanning one page of rows without decrypting them, in the work units of `EventLoopYielder`. */
const PAGE_UNITS = 8

export interface Scan {
  readonly log: AuditLog
  readonly database: Database
  readonly yielder: EventLoopYielder
}

/** A scan that applies a profile at the time `now`. `region` is assumed for events that name no valid one. */
export interface ProfileScan extends Scan {
  readonly profile: ComplianceProfile
  readonly now: Timestamp
  readonly region: RetentionJurisdiction
}

/** Iterates over the rows of `select` in log order from index `from`, yielding to the event loop between pages. */
async function* scanRows<Row>({ database, yielder }: Scan, select: string, from = 0) {
  const page = database.prepare(`${select} WHERE idx > ? ORDER BY idx LIMIT ${PAGE}`)
  for (let after: number | undefined = from - 1; after !== undefined;) {
    const rows = page.all(after) as (Row & { idx: number })[]
    for (const row of rows) yield row
    await yielder.spend(PAGE_UNITS)
    after = rows.at(-1)?.idx
  }
}

/** Iterates over the metadata of all event contents. `isHeld` is 1 if the subject is under legal hold. */
export function scanContentRows(
  scan: Scan,
): AsyncGenerator<{ idx: number; subject: string; action: string; at: Timestamp; isHeld: number }> {
  const isHeld = `subject IN (${LEGAL_HOLD_SUBJECTS_SQL})`
  return scanRows(scan, `SELECT idx, subject, action, at, ${isHeld} AS isHeld FROM audit_contents`)
}

/** Iterates over the encoded entries. `subject` is the keyed hash of the subject, or null if the content was purged. */
export function scanEntryRows(
  scan: Scan,
  from = 0,
): AsyncGenerator<{ idx: number; entry: Uint8Array; subject: string | null }> {
  const select = 'SELECT idx, entry, subject FROM audit_entries LEFT JOIN audit_contents USING (idx)'
  return scanRows(scan, select, from)
}

/** Yields, in log order, the expired contents with the name of their rule. Skips those that are erased or under legal hold. */
export async function* findExpiredContents(
  scan: ProfileScan,
): AsyncGenerator<{ rule: string; index: number }> {
  const { log, yielder, profile, now, region } = scan
  const shortest = Math.min(...profile.retention.map(({ mostDays }) => mostDays ?? Number.POSITIVE_INFINITY))
  if (shortest === Number.POSITIVE_INFINITY) return
  for await (const { idx, action, at, isHeld } of scanContentRows(scan)) {
    if (isHeld === 1 || at >= now - shortest * DAY) continue
    await yielder.spend(1)
    const event = tryReadEvent(log, idx)
    if (event === 'erased' || event === 'purged') continue
    const stated = event === 'damaged' ? undefined : event.content.region
    const rule = findRetentionRule(profile, action, regionSchema.safeParse(stated).data ?? region)
    if (rule?.mostDays != null && at < now - rule.mostDays * DAY) yield { rule: rule.name, index: idx }
  }
}

/** Returns the event at `index`, or why it is unreadable. A damaged event does not throw, so that a scan can continue. */
export function tryReadEvent(log: AuditLog, index: number): AuditEvent | 'erased' | 'purged' | 'damaged' {
  return attemptOr(() => log.read(index).event, 'damaged')
}

/** Whether the key that encrypts an entry's content was destroyed. */
export function isEventErased(log: AuditLog, index: number): boolean {
  return attemptOr(() => log.content(index) === 'erased', false)
}
