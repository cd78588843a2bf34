import { type Clock, type NodeId, type Random, toHex } from '@askee/core'
import type { Identity } from '@askee/keys'
import { type Database, pinCommits } from '@askee/store'
import type { AuditLog } from '../log.ts'
import {
  type FormerLog,
  type LogStartRecord,
  MAX_FORMER_LOGS,
  signLogStartRecord,
  verifyLogStartRecord,
} from './log-start-record.ts'

/** The audit subject of events about the audit log itself, such as the start of a new log or an alarm. */
export const LOG_LIFECYCLE_SUBJECT = 'audit-log'
const NAME_BYTES = 16

export interface LogStartStoreComponents {
  readonly log: AuditLog
  readonly database: Database
  readonly node: NodeId
  /** The machine owner's identity. Only the owner can start a log. */
  readonly owner: Identity
  readonly clock: Clock
  readonly random: Random
  /** Receives the names of the ended logs and then that of the current one, when the store opens and whenever a log starts. */
  readonly onLog?: (name: string) => void
}

/** Stores this node's log start records. A new log gets a new name but continues the same Merkle tree. */
export interface LogStartStore {
  current(): LogStartRecord
  /** Whether this node has ever started the named log, or has declared that the named log has ended. */
  knows(log: string): boolean
  /**
   * Returns a start record of the current log that lists the earlier `log` as ended. A witness that still tracks `log` needs such
   * a record. The stored start record may not list `log`, because a record lists at most `MAX_FORMER_LOGS` logs.
   * @param log a name for which `knows` is true
   */
  startRecordFor(log: string): Uint8Array
  /**
   * Starts a new log. Its start record is on disk before any peer learns of it.
   * @param former earlier logs to declare ended, in addition to those that this store started
   * @throws AskeeError `audit/reason`
   */
  begin(reason: string, former: readonly FormerLog[]): Promise<LogStartRecord>
}

/** Loads the start records, and starts the first log if there is none. */
export async function openLogStartStore(components: LogStartStoreComponents): Promise<LogStartStore> {
  const { database, log, owner, node, clock, random } = components
  const rows = database.prepare('SELECT statement FROM audit_beginnings ORDER BY number').pluck()
  const all = (rows.all() as Uint8Array[]).map((bytes) => verifyLogStartRecord(Uint8Array.from(bytes)))
  const markEnded = (former: readonly FormerLog[]): void => {
    const insert = database.prepare('INSERT OR IGNORE INTO audit_former VALUES (?, ?)')
    for (const { log, size } of former) insert.run(log, size)
  }
  const endedSize = (name: string) =>
    database.prepare('SELECT size FROM audit_former WHERE log = ?').pluck().get(name) as number | undefined
  const reportNames = (current: string): void => {
    const ended = database.prepare('SELECT log FROM audit_former').pluck().all() as string[]
    for (const name of [...ended, current]) components.onLog?.(name)
  }
  // Backfill from records that predate the table of former logs.
  for (const { former } of all) markEnded(former)
  const begin = async (reason: string, more: readonly FormerLog[]): Promise<LogStartRecord> => {
    const name = toHex(random.bytes(NAME_BYTES))
    const own = all.map((record) => ({ log: record.log, size: log.size() }))
    // Put the latest log last, so that it is never truncated away: up-to-date witnesses track it.
    const former = deduplicate([...own, ...more, ...own.slice(-1)])
    const named = former.slice(-MAX_FORMER_LOGS)
    const record = signLogStartRecord(owner, { node, log: name, at: clock.now(), reason, former: named })
    await log.append({
      action: 'audit.began',
      subject: LOG_LIFECYCLE_SUBJECT,
      outcome: 'done',
      content: { log: name, reason, former: named.map((one) => `${one.log}:${one.size}`).join(' ') },
    })
    database.transaction(() => {
      markEnded(former)
      database.prepare('INSERT INTO audit_beginnings (statement) VALUES (?)').run(record.bytes)
    })()
    all.push(record)
    pinCommits(database)
    reportNames(name)
    return record
  }
  if (all.length === 0) await begin('the first log of this data directory', [])
  const current = (): LogStartRecord => all.at(-1) as LogStartRecord
  reportNames(current().log)
  const startRecordFor: LogStartStore['startRecordFor'] = (name) => {
    const { log: own, at, reason, former, bytes } = current()
    if (name === '' || name === own || former.some((one) => one.log === name)) return bytes
    const named = [...former.slice(1 - MAX_FORMER_LOGS), { log: name, size: endedSize(name) ?? 0 }]
    return signLogStartRecord(owner, { node, log: own, at, reason, former: named }).bytes
  }
  return {
    current,
    knows: (name) => name === '' || all.some((own) => own.log === name) || endedSize(name) !== undefined,
    startRecordFor,
    begin,
  }
}

/** Merges duplicates of a log into one item, which has the largest of their sizes and the list position of the last one. */
function deduplicate(logs: readonly FormerLog[]): FormerLog[] {
  const sizes = new Map<string, number>()
  for (const { log, size } of logs) {
    const known = sizes.get(log) ?? 0
    sizes.delete(log)
    sizes.set(log, Math.max(size, known))
  }
  return [...sizes].map(([log, size]) => ({ log, size }))
}
