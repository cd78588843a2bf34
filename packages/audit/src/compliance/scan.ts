import { AskeeError, type AuditEvent, type Timestamp } from '@askee/core'
import type { Database } from '@askee/store'
import type { AuditLog } from '../log.ts'
import { LEGAL_HOLD_SUBJECTS_SQL } from '../schema.ts'
import type { EventLoopYielder } from '../yielder.ts'

/** Rows per query. */
const PAGE = 128
/** The cost of scanning one page of rows without decrypting them, in the work units of `EventLoopYielder`. */
const PAGE_UNITS = 8

/** A row of the `audit_contents` table without its ciphertext. */
export interface ContentMetadata {
  readonly idx: number
  readonly subject: string
  readonly action: string
  readonly at: Timestamp
  /** 1 if the subject is under legal hold. */
  readonly isHeld: number
}

/** Iterates over the metadata of all event contents in log order, yielding to the event loop between pages. */
export async function* scanContentRows(
  database: Database,
  yielder: EventLoopYielder,
): AsyncGenerator<ContentMetadata> {
  const page = database.prepare(
    `SELECT idx, subject, action, at, subject IN (${LEGAL_HOLD_SUBJECTS_SQL}) AS isHeld
     FROM audit_contents WHERE idx > ? ORDER BY idx LIMIT ${PAGE}`,
  )
  let after = -1
  for (;;) {
    const rows = page.all(after) as ContentMetadata[]
    yield* rows
    await yielder.spend(PAGE_UNITS)
    const last = rows.at(-1)
    if (last === undefined) return
    after = last.idx
  }
}

/** An encoded log entry and the keyed hash of its subject. `subject` is null if the entry's content was purged. */
export interface EntryRow {
  readonly idx: number
  readonly entry: Uint8Array
  readonly subject: string | null
}

/** Iterates over entries from index `from`, yielding to the event loop between pages. */
export async function* scanEntryRows(
  database: Database,
  yielder: EventLoopYielder,
  from = 0,
): AsyncGenerator<EntryRow> {
  const page = database.prepare(
    `SELECT idx, entry, subject FROM audit_entries LEFT JOIN audit_contents USING (idx)
     WHERE idx >= ? ORDER BY idx LIMIT ${PAGE}`,
  )
  let next = from
  for (;;) {
    const rows = page.all(next) as EntryRow[]
    yield* rows
    await yielder.spend(PAGE_UNITS)
    const last = rows.at(-1)
    if (last === undefined) return
    next = last.idx + 1
  }
}

/**
 * Returns the event at `index`, or why it is unreadable. A damaged event gives `damaged` instead of throwing, so that a scan can
 * continue.
 */
export function tryReadEvent(log: AuditLog, index: number): AuditEvent | 'erased' | 'purged' | 'damaged' {
  try {
    return log.read(index).event
  } catch (error) {
    if (error instanceof AskeeError) return 'damaged'
    throw error
  }
}

/** Whether the key that encrypts an entry's content was destroyed. */
export function isEventErased(log: AuditLog, index: number): boolean {
  try {
    return log.content(index) === 'erased'
  } catch (error) {
    if (error instanceof AskeeError) return false
    throw error
  }
}
