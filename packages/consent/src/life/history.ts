import { channel } from 'node:diagnostics_channel'
import {
  AskeeError,
  type AuditEvent,
  type AuditReceipt,
  type AuditSink,
  type Clock,
  errorText,
  type Logger,
  type Timestamp,
} from '@askee/core'
import { commitInBackground, type Database, whenSynced } from '@askee/store'
import type { ConsentEventType } from './state.ts'

export type HistoryEventType = ConsentEventType | 'used' | 'erased' | 'told'

/** One event in the history of a consent (CON-7). */
export interface HistoryEntry {
  readonly sequence: number
  readonly at: Timestamp
  readonly act: HistoryEventType
  readonly consent: string
  readonly outcome: AuditEvent['outcome']
  readonly content: AuditEvent['content']
  /** The event's position in the audit log, or null until it is appended there. */
  readonly receipt: AuditReceipt | null
}

/** Append-only history of consent events. Each row is also forwarded to the audit log. */
export interface ConsentHistory {
  /** Appends an event. Except for `used`, it is durable on return, or when the enclosing transaction commits. */
  write(
    act: HistoryEventType,
    consent: string,
    outcome?: AuditEvent['outcome'],
    content?: AuditEvent['content'],
  ): void
  /** Returns the entries of one consent, or of all consents, oldest first. */
  entries(consent?: string): readonly HistoryEntry[]
  /** Resolves when every entry has been forwarded to the audit log, or when the audit log fails. */
  settled(): Promise<void>
}

/** Diagnostics channel that publishes each event. It has no subscribers in production. */
const diagnostics = channel('askee:consent')

/** Rows forwarded to the audit log per query. */
const BATCH = 100

/**
 * Opens the history, and forwards any rows that did not reach the audit log before a crash.
 * @param components.database migrated with `CONSENT_MIGRATIONS`
 */
export function openConsentHistory(components: {
  readonly database: Database
  readonly clock: Clock
  readonly audit: AuditSink
  readonly logger: Logger
}): ConsentHistory {
  const { database, clock, audit, logger } = components
  const insert = database.prepare(
    'INSERT INTO history (at, act, consent, outcome, content) VALUES (?, ?, ?, ?, ?)',
  )
  const select = `SELECT h.sequence, at, act, consent, outcome, content, log_index, leaf
    FROM history h LEFT JOIN receipts r ON r.sequence = h.sequence`
  const unsent = database.prepare(
    `${select} WHERE h.sequence > ? AND r.sequence IS NULL ORDER BY h.sequence LIMIT ${BATCH}`,
  )
  const receive = database.prepare('INSERT INTO receipts (sequence, log_index, leaf) VALUES (?, ?, ?)')
  let sending: Promise<void> | null = null
  let isBehind = false
  /** Highest sequence number known to be in the audit log, so that older rows are not scanned again. */
  let sent = 0

  const send = async (): Promise<void> => {
    // Let the caller's transaction commit first.
    await Promise.resolve()
    for (;;) {
      isBehind = false
      const rows = unsent.all(sent) as Row[]
      if (rows.length === 0) return
      await whenSynced(database)
      for (const row of rows) {
        const { act, consent, outcome, content, sequence, at } = toEntry(row)
        const event: AuditEvent = {
          action: `consent.${act}`,
          subject: consent,
          outcome,
          content: { ...content, at, sequence },
        }
        const { index, leaf } = await appendOrPlaceholder(audit, event, sequence)
        commitInBackground(database, () => receive.run(sequence, index, leaf))
        sent = sequence
      }
    }
  }
  const settled = (): Promise<void> => {
    sending ??= send()
      .catch((error: unknown) =>
        logger.error({ error: errorText(error) }, 'an entry could not be written to the audit log'),
      )
      .finally(() => {
        sending = null
        // A row was written after the last query.
        if (isBehind) void settled()
      })
    return sending
  }
  void settled()

  return {
    write(act, consent, outcome = 'done', content = {}) {
      const append = () => insert.run(clock.now(), act, consent, outcome, JSON.stringify(content))
      if (act === 'used') commitInBackground(database, append)
      else append()
      if (outcome === 'done') diagnostics.publish({ consent, act })
      isBehind = true
      void settled()
    },
    entries: (consent) =>
      (consent === undefined
        ? database.prepare(`${select} ORDER BY h.sequence`).all()
        : database.prepare(`${select} WHERE consent = ? ORDER BY h.sequence`).all(consent)
      ).map((row) => toEntry(row as Row)),
    settled,
  }
}

/**
 * Appends an event to the audit log. If the log rejects the event, this appends a placeholder that holds the event's row
 * number. That way a rejected event leaves a trace and does not block later events.
 */
async function appendOrPlaceholder(
  audit: AuditSink,
  event: AuditEvent,
  sequence: number,
): Promise<AuditReceipt> {
  try {
    return await audit.append(event)
  } catch (error) {
    // An I/O error affects all rows, so they wait for a retry.
    if (!(error instanceof AskeeError)) throw error
    const content = { sequence, why: error.code }
    return audit.append({ action: 'consent.unrecorded', subject: 'system', outcome: 'failed', content })
  }
}

interface Row extends Omit<HistoryEntry, 'content' | 'receipt'> {
  readonly content: string
  readonly log_index: number | null
  readonly leaf: string | null
}

function toEntry(row: Row): HistoryEntry {
  const { sequence, at, consent, act, outcome, content, log_index: index, leaf } = row
  const receipt = index === null || leaf === null ? null : { index, leaf }
  return { sequence, at, consent, act, outcome, content: parseContent(content), receipt }
}

/** Parses a row's content. Invalid JSON yields `{ damaged: true }`, so that the other rows stay readable. */
function parseContent(text: string): HistoryEntry['content'] {
  try {
    return JSON.parse(text)
  } catch {
    return { damaged: true }
  }
}
