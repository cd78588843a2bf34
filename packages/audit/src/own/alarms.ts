import { errorText, type Logger, type NodeId, type Timestamp } from '@askee/core'
import type { Database } from '@askee/store'
import { verifyAuditCheckpoint } from '../checkpoint.ts'
import { attemptOr } from '../errors.ts'
import type { AuditLog } from '../log.ts'
import { LOG_LIFECYCLE_SUBJECT } from './log-start-store.ts'

/** Limits open alarms, so that peers cannot grow the table. Further ones are safely ignored: a single alarm blocks all work. */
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
  /** Another computer uses this node's identity. */
  | 'audit/copied'
  /** A peer has proof that this log has two histories. */
  | 'audit/convicted'
  /** A database is older than a checkpoint states. */
  | 'store/rolled-back'
  /** A database was replaced by a different one. */
  | 'store/swapped'

/** A reason why this node's stored state cannot be trusted. */
export interface AuditAlarm {
  readonly code: AlarmCode
  /** The witness that supplied the evidence for the alarm. Null if the evidence is this node's own. */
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
export function createAlarmStore({ log: auditLog, database, logger }: AlarmsComponents) {
  /** The open alarms of one log. They are cached because callers poll them every second. */
  let cached: { log: string; alarms: AuditAlarm[] } | undefined
  const unwritten = new Set<PendingAlarm>()

  function of(log: string): readonly AuditAlarm[] {
    if (cached?.log !== log) {
      const sql = 'SELECT code, witness, text, note, at FROM audit_alarms WHERE log = ? ORDER BY number'
      const rows = database.prepare(sql).all(log) as (AuditAlarm & { witness: string })[]
      const stored = rows.map((row) => ({ ...row, witness: row.witness === '' ? null : row.witness }))
      const more = [...unwritten].filter((one) => one.log === log && !one.isStored)
      cached = { log, alarms: [...stored, ...more.map(({ alarm }) => alarm)] }
    }
    return cached.alarms
  }

  /** @returns false if the alarm is a duplicate or the limit is reached */
  function add(log: string, alarm: AuditAlarm): boolean {
    let open: readonly AuditAlarm[] = []
    try {
      open = of(log)
    } catch (error) {
      logger.error({ error: errorText(error) }, 'earlier alarms could not be read')
    }
    if (open.length >= MAX_ALARMS || open.some((one) => isSame(one, alarm))) return false
    if (cached?.log === log) cached.alarms.push(alarm)
    unwritten.add({ log, alarm, isStored: false, logged: 'no' })
    settle()
    return true
  }

  /** Retries writing the alarms that are not yet in the database or in the audit log. */
  function settle(): void {
    for (const one of unwritten) {
      if (!one.isStored) store(one)
      if (one.logged === 'no') appendToLog(one)
      if (one.isStored && one.logged === 'yes') unwritten.delete(one)
    }
  }

  /** Appends to the audit log the alarms that were stored but, because of a crash, not logged. */
  function logMissing(log: string): void {
    const events = auditLog.about(LOG_LIFECYCLE_SUBJECT).flatMap((index) => {
      const event = attemptOr(() => auditLog.read(index).event, undefined)
      return typeof event === 'object' && event.action === ALARM ? [event.content] : []
    })
    for (const alarm of of(log)) {
      if (unwritten.values().some((one) => one.alarm === alarm)) continue
      const { code, witness, text } = alarm
      if (events.some((one) => one.code === code && one.witness === witness && one.text === text)) continue
      unwritten.add({ log, alarm, isStored: true, logged: 'no' })
    }
    settle()
  }

  function store(one: PendingAlarm): void {
    const { code, witness, text, note, at } = one.alarm
    try {
      const sql = 'INSERT INTO audit_alarms (log, code, witness, text, note, at) VALUES (?, ?, ?, ?, ?, ?)'
      database.prepare(sql).run(one.log, code, witness ?? '', text, note, at)
      one.isStored = true
    } catch (error) {
      logger.error({ code, error: errorText(error) }, 'an alarm could not be stored yet')
    }
  }

  function appendToLog(one: PendingAlarm): void {
    const { code, witness, text } = one.alarm
    one.logged = 'pending'
    const content = { code, witness, text }
    auditLog.append({ action: ALARM, subject: LOG_LIFECYCLE_SUBJECT, outcome: 'failed', content }).then(
      () => {
        one.logged = 'yes'
        if (one.isStored) unwritten.delete(one)
      },
      (error: unknown) => {
        one.logged = 'no'
        logger.error({ code, error: errorText(error) }, 'an alarm could not be written to the audit log yet')
      },
    )
  }

  return { of, add, settle, logMissing }
}

/** Whether two alarms are duplicates. Their codes may differ: a rolled-back log looks forked once it regains its old size. */
function isSame(open: AuditAlarm, alarm: AuditAlarm): boolean {
  if (open.witness !== alarm.witness) return false
  if (open.note !== null && open.note === alarm.note) return true
  if (open.code !== alarm.code) return false
  // A witness may know several missing logs. Each needs its own alarm, so that accepting covers them all.
  return !['audit/log-anew', 'audit/copied'].includes(alarm.code) || logOf(open) === logOf(alarm)
}

function logOf({ note }: AuditAlarm): string | undefined {
  return note === null ? undefined : verifyAuditCheckpoint(note).log
}
