import { AskeeError } from '@askee/core'
import type { Database } from '@askee/store'
import type { AuditLog } from '../log.ts'
import { type Scan, tryReadEvent } from './scan.ts'

/** Placeholder index for a hold whose log event is not written yet. */
const UNWRITTEN = -1

/** The IDs of a subject's active legal holds, oldest first. A hold overrides all retention rules and erasure requests. */
export function holdsOn(database: Database, tag: string): number[] {
  const sql = 'SELECT number FROM audit_legal_holds WHERE subject = ? AND released IS NULL ORDER BY number'
  return database.prepare(sql).pluck().all(tag) as number[]
}

/** @throws AskeeError `audit/legal-hold` if the subject is under legal hold */
export function assertNoLegalHold(database: Database, tag: string): void {
  const holds = holdsOn(database, tag)
  if (holds.length === 0) return
  throw new AskeeError(
    'audit/legal-hold',
    `the entries of this subject are under legal hold (${formatHolds(holds)}): nothing was erased. End each hold first (askee audit release), then ask again. The request is recorded in the log.`,
    { holds: holds.join(' ') },
  )
}

/**
 * Checks that a legal hold can be released: it must be active, or recorded in the audit log although its database row has
 * disappeared.
 * @throws AskeeError `audit/not-held`
 */
export async function assertHoldReleasable(scan: Scan, tag: string, hold: number): Promise<void> {
  const holds = holdsOn(scan.database, tag)
  if (holds.includes(hold)) return
  if ((await findMissingHolds(scan, tag)).some((missing) => missing.hold === hold)) return
  throw new AskeeError(
    'audit/not-held',
    holds.length === 0
      ? 'there is no legal hold on this subject: nothing was released. Hold and release take the same full id.'
      : `hold ${hold} on this subject is not in force: nothing was released. In force: ${formatHolds(holds)}.`,
    { holds: holds.join(' ') },
  )
}

/**
 * Activates a legal hold and returns its ID. A subject can have several independent holds. Call this before logging the hold: if
 * the node crashes in between, the subject's data is then already protected.
 */
export function insertLegalHold(database: Database, tag: string): number {
  const insert = database.prepare('INSERT INTO audit_legal_holds (subject, held) VALUES (?, ?)')
  return Number(insert.run(tag, UNWRITTEN).lastInsertRowid)
}

/** Stores, in a legal hold's database row, the `index` of the audit event that recorded the hold. */
export function linkHoldToEvent(database: Database, hold: number, index: number): void {
  database.prepare('UPDATE audit_legal_holds SET held = ? WHERE number = ?').run(index, hold)
}

/** Marks a legal hold as released. `index` is the position of the audit event that recorded the release. */
export function markHoldReleased(database: Database, hold: number, index: number): void {
  database.prepare('UPDATE audit_legal_holds SET released = ? WHERE number = ?').run(index, hold)
}

/** Rolls back a legal hold whose log event could not be written. */
export function deleteUnloggedHold(database: Database, hold: number): void {
  database.prepare('DELETE FROM audit_legal_holds WHERE number = ? AND held = ?').run(hold, UNWRITTEN)
}

/** Links legal holds to their events where a crash prevented that. A hold that was never logged stays active without a link. */
export function relinkHoldsAfterCrash(log: AuditLog, database: Database): void {
  const unlinked = database.prepare('SELECT number, subject FROM audit_legal_holds WHERE held = ?')
  const crashed = unlinked.all(UNWRITTEN) as { number: number; subject: string }[]
  const sql = "SELECT idx FROM audit_contents WHERE action = 'audit.held' AND subject = ? ORDER BY idx DESC"
  const events = database.prepare(sql).pluck()
  for (const { number, subject } of crashed) {
    const index = (events.all(subject) as number[]).find((at) => holdNumberAt(log, at) === number)
    if (index !== undefined) linkHoldToEvent(database, number, index)
  }
}

/** The number of subjects under legal hold. */
export function countHeldSubjects(database: Database): number {
  const sql = 'SELECT count(DISTINCT subject) FROM audit_legal_holds WHERE released IS NULL'
  return database.prepare(sql).pluck().get() as number
}

/** A legal hold that should be active according to the audit log, but whose database row was deleted or changed. */
interface MissingHold {
  /** The index of the log event that recorded the hold. */
  readonly index: number
  /** The hold's ID. Undefined for events that predate hold IDs. */
  readonly hold: number | undefined
}

/** Finds legal holds that are active according to the audit log but not in the database. `tag` selects one subject. */
export async function findMissingHolds(
  { log, database, yielder }: Scan,
  tag?: string,
): Promise<MissingHold[]> {
  const sql = `SELECT idx, subject FROM audit_contents
    WHERE action = 'audit.held' AND subject = coalesce(?, subject) ORDER BY idx`
  const events = database.prepare(sql).all(tag ?? null) as { idx: number; subject: string }[]
  const inForce = database.prepare(
    `SELECT 1 FROM audit_legal_holds WHERE subject = ? AND released IS NULL
     AND (held = ? OR (held = ${UNWRITTEN} AND number = ?))`,
  )
  const releases = database
    .prepare("SELECT idx FROM audit_contents WHERE action = 'audit.released' AND subject = ? AND idx > ?")
    .pluck()
  const missing: MissingHold[] = []
  for (const { idx, subject } of events) {
    await yielder.spend(2)
    const hold = holdNumberAt(log, idx)
    if (inForce.get(subject, idx, hold ?? null) !== undefined) continue
    const isReleased = (releases.all(subject, idx) as number[]).some((at) => {
      const released = holdNumberAt(log, at)
      return hold === undefined || released === undefined || released === hold
    })
    if (!isReleased) missing.push({ index: idx, hold })
  }
  return missing
}

/** The legal hold's ID in the log event at `index`. Undefined if the event was erased or predates hold IDs. */
function holdNumberAt(log: AuditLog, index: number): number | undefined {
  const event = tryReadEvent(log, index)
  const hold = typeof event === 'string' ? undefined : event.content.hold
  return typeof hold === 'number' ? hold : undefined
}

function formatHolds(holds: readonly number[]): string {
  return `${holds.length === 1 ? 'hold' : 'holds'} ${holds.join(', ')}`
}
