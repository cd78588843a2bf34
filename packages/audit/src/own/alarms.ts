import { AskeeError, type AuditEvent, errorText, type Logger, type NodeId, type Timestamp } from '@askee/core'
import type { Database } from '@askee/store'
import { verifyAuditCheckpoint } from '../checkpoint.ts'
import type { AuditLog } from '../log.ts'
import { LOG_LIFECYCLE_SUBJECT } from './log-start-store.ts'

/**
 * Maximum number of open alarms, so that peers cannot grow the alarm table without limit. Dropping further alarms is safe,
 * because a single alarm already blocks all work.
 */
const MAX_ALARMS = 32
const ALARM = 'audit.alarm'

/** Stable codes for evidence that this node's data was rolled back or modified. */
export type AlarmCode =
  /** A signed checkpoint states more entries than the local log has. */
  | 'audit/rolled-back'
  /** The log does not match the root of one of its checkpoints. */
  | 'audit/forked'
  /** A witness holds a checkpoint that this node signed, but this node has no record of the log that the checkpoint names. */
  | 'audit/log-anew'
  /** A peer has proof that this log has two histories. */
  | 'audit/convicted'
  /**
   * A database is older than a checkpoint says it should be. The next code, `store/swapped`, means that the database was replaced
   * by a different one.
   */
  | 'store/rolled-back'
  | 'store/swapped'

/** A reason why this node's stored state cannot be trusted. */
export interface AuditAlarm {
  readonly code: AlarmCode
  /** The witness that supplied the evidence for the alarm. Null if the evidence is one of this node's own stored checkpoints. */
  readonly witness: NodeId | null
  readonly text: string
  /** The signed checkpoint that contradicts this node's data. `verifyLog` accepts it in its `known` parameter. */
  readonly note: string | null
  readonly at: Timestamp
}

interface PendingAlarm {
  readonly log: string
  readonly alarm: AuditAlarm
  /** Whether the alarm is in the database's alarm table. Whether it is in the audit log is tracked separately, in `logged`. */
  isStored: boolean
  logged: 'no' | 'pending' | 'yes'
}

interface AlarmsComponents {
  readonly log: AuditLog
  readonly database: Database
  readonly logger: Logger
}

/**
 * Stores rollback and tampering alarms. An alarm takes effect even if it cannot be written, so that a full disk cannot
 * make the node accept work again. Failed writes are retried.
 */
export class AlarmStore {
  readonly #components: AlarmsComponents
  /** The open alarms of the log whose name is in `#cachedLog`. They are cached because callers poll them every second. */
  #open: AuditAlarm[] = []
  #cachedLog: string | undefined
  readonly #unwritten: PendingAlarm[] = []

  constructor(components: AlarmsComponents) {
    this.#components = components
  }

  of(log: string): readonly AuditAlarm[] {
    if (this.#cachedLog !== log) {
      const rows = this.#components.database
        .prepare('SELECT code, witness, text, note, at FROM audit_alarms WHERE log = ? ORDER BY number')
        .all(log) as (AuditAlarm & { witness: string })[]
      const stored = rows.map((row) => ({ ...row, witness: row.witness === '' ? null : row.witness }))
      const more = this.#unwritten.filter((one) => one.log === log && !one.isStored)
      this.#open = [...stored, ...more.map(({ alarm }) => alarm)]
      this.#cachedLog = log
    }
    return this.#open
  }

  /** @returns false if the alarm is a duplicate or the limit is reached */
  add(log: string, alarm: AuditAlarm): boolean {
    const { logger } = this.#components
    let open: readonly AuditAlarm[] = []
    try {
      open = this.of(log)
    } catch (error) {
      logger.error({ error: errorText(error) }, 'earlier alarms could not be read')
    }
    if (open.length >= MAX_ALARMS || open.some((one) => isSame(one, alarm))) return false
    if (this.#cachedLog === log) this.#open.push(alarm)
    this.#unwritten.push({ log, alarm, isStored: false, logged: 'no' })
    this.settle()
    return true
  }

  /** Retries writing the alarms that are not yet in the database or in the audit log. */
  settle(): void {
    for (const one of this.#unwritten) {
      this.#store(one)
      this.#appendToLog(one)
    }
    this.#dropWritten()
  }

  /** Appends to the audit log the alarms that were stored but, because of a crash, not logged. */
  logMissing(log: string): void {
    const { log: own } = this.#components
    const events = own.about(LOG_LIFECYCLE_SUBJECT).flatMap((index) => contentAt(own, index))
    for (const alarm of this.of(log)) {
      if (this.#unwritten.some((one) => one.alarm === alarm)) continue
      const { code, witness, text } = alarm
      const isLogged = events.some(
        (logged) => logged.code === code && logged.witness === witness && logged.text === text,
      )
      if (!isLogged) this.#unwritten.push({ log, alarm, isStored: true, logged: 'no' })
    }
    this.settle()
  }

  #store(one: PendingAlarm): void {
    if (one.isStored) return
    const { database, logger } = this.#components
    const { code, witness, text, note, at } = one.alarm
    try {
      database
        .prepare('INSERT INTO audit_alarms (log, code, witness, text, note, at) VALUES (?, ?, ?, ?, ?, ?)')
        .run(one.log, code, witness ?? '', text, note, at)
      one.isStored = true
    } catch (error) {
      logger.error({ code, error: errorText(error) }, 'an alarm could not be stored yet')
    }
  }

  #appendToLog(one: PendingAlarm): void {
    if (one.logged !== 'no') return
    const { log, logger } = this.#components
    const { code, witness, text } = one.alarm
    one.logged = 'pending'
    log
      .append({
        action: ALARM,
        subject: LOG_LIFECYCLE_SUBJECT,
        outcome: 'failed',
        content: { code, witness, text },
      })
      .then(
        () => {
          one.logged = 'yes'
          this.#dropWritten()
        },
        (error: unknown) => {
          one.logged = 'no'
          logger.error(
            { code, error: errorText(error) },
            'an alarm could not be written to the audit log yet',
          )
        },
      )
  }

  #dropWritten(): void {
    for (let i = this.#unwritten.length - 1; i >= 0; i--) {
      const one = this.#unwritten[i] as PendingAlarm
      if (one.isStored && one.logged === 'yes') this.#unwritten.splice(i, 1)
    }
  }
}

/**
 * Whether two alarms are duplicates. Duplicates can have different codes: a checkpoint that reveals a rollback looks like a fork
 * once the log has grown to the checkpoint's size again.
 */
function isSame(open: AuditAlarm, alarm: AuditAlarm): boolean {
  if (open.witness !== alarm.witness) return false
  if (open.note !== null && open.note === alarm.note) return true
  if (open.code !== alarm.code) return false
  // A witness may know several missing logs. Each needs its own alarm, so that accepting covers them all.
  return alarm.code !== 'audit/log-anew' || logOf(open) === logOf(alarm)
}

function logOf({ note }: AuditAlarm): string | undefined {
  return note === null ? undefined : verifyAuditCheckpoint(note).log
}

/** Returns `[content]` if the audit event at `index` is a readable alarm event, and `[]` otherwise. */
function contentAt(log: AuditLog, index: number): AuditEvent['content'][] {
  try {
    const { entry, event } = log.read(index)
    return entry.action === ALARM && typeof event !== 'string' ? [event.content] : []
  } catch (error) {
    if (error instanceof AskeeError) return []
    throw error
  }
}
