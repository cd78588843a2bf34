import { AskeeError, bytesEqual, type Clock, errorText, type Logger, type NodeId } from '@askee/core'
import type { Database } from '@askee/store'
import { type SignedCheckpoint, verifyAuditCheckpoint } from '../checkpoint.ts'
import type { AuditLog } from '../log.ts'
import { type AlarmCode, AlarmStore, type AuditAlarm } from './alarms.ts'
import type { FormerLog, LogStartRecord } from './log-start-record.ts'
import type { LogStartStore } from './log-start-store.ts'
import { findStoreRollback } from './store-fingerprints.ts'

export interface LogHealthTrackerComponents {
  readonly log: AuditLog
  readonly database: Database
  readonly beginnings: LogStartStore
  readonly node: NodeId
  /** Encrypted databases whose fingerprints are included in checkpoints. */
  readonly stores?: readonly Database[]
  readonly clock: Clock
  readonly logger: Logger
}

/** Detects rollback or modification of this node's data, and tracks the resulting alarms (STO-1). */
export interface LogHealthTracker {
  /** The current log's alarms, oldest first. They stay open until the owner calls `accept`. */
  alarms(): readonly AuditAlarm[]
  /** Whether an alarm is open, in which case the node grants no consent, takes no work and asks no witness to cosign. */
  isHeld(): boolean
  /** @throws AskeeError with the code of the first open alarm */
  assertGood(): void
  /** @throws AskeeError `audit/nothing-to-accept` if no alarm is open */
  assertHeld(): void
  /**
   * Compares the log and the databases with the newest checkpoint that this node has stored. Also writes to the audit log any
   * alarm that is missing there because of a crash.
   */
  checkOwn(): void
  /** Retries storing the alarms whose writes failed. Call it periodically. */
  settle(): void
  /**
   * Compares the checkpoint that a witness stored for this node with the local state. A mismatch raises an alarm.
   * @returns whether they match
   * @throws AskeeError `audit/checkpoint`, `audit/signature`, or `audit/origin` for another node's checkpoint
   */
  judge(note: string, witness: NodeId): boolean
  /** Raises an alarm because the peer `from` has proved that this node signed two different histories of the log named `log`. */
  convicted(log: string, from: NodeId, text: string): void
  /**
   * Clears the alarms because the owner accepts the node's data as it is now. The node starts a new log, and declares that the
   * logs that caused the alarms have ended.
   * @throws AskeeError `audit/nothing-to-accept`, `audit/reason`
   */
  accept(reason: string): Promise<LogStartRecord>
  /** Registers a listener for new alarms. Returns a function that unsubscribes. */
  onAlarm(listener: (alarm: AuditAlarm) => void): () => void
}

export function createLogHealthTracker(components: LogHealthTrackerComponents): LogHealthTracker {
  return new LogHealthMonitor(components)
}

class LogHealthMonitor implements LogHealthTracker {
  readonly #components: LogHealthTrackerComponents
  readonly #alarms: AlarmStore
  readonly #listeners = new Set<(alarm: AuditAlarm) => void>()

  constructor(components: LogHealthTrackerComponents) {
    this.#components = components
    this.#alarms = new AlarmStore(components)
  }

  alarms(): readonly AuditAlarm[] {
    return this.#alarms.of(this.#components.beginnings.current().log)
  }

  isHeld(): boolean {
    return this.alarms().length > 0
  }

  assertGood(): void {
    const [first] = this.alarms()
    if (first === undefined) return
    throw new AskeeError(
      first.code,
      `${first.text}. Nothing new is granted or taken on, and nothing removed from the log. If you copied the data directory to set up another machine, stop that copy and give it a new, empty data directory: each machine needs its own. Otherwise put the newest copy back, or accept this state with askee audit accept --reason WHY.`,
    )
  }

  assertHeld(): void {
    if (this.isHeld()) return
    throw new AskeeError('audit/nothing-to-accept', 'this log has no open alarm: there is nothing to accept')
  }

  settle(): void {
    this.#alarms.settle()
  }

  checkOwn(): void {
    const { database, beginnings, logger } = this.#components
    try {
      this.#alarms.logMissing(beginnings.current().log)
    } catch (error) {
      logger.error({ error: errorText(error) }, 'audit: the alarms in the log could not be read')
    }
    const note = database
      .prepare('SELECT note FROM audit_checkpoints ORDER BY size DESC LIMIT 1')
      .pluck()
      .get()
    if (note === undefined) return
    try {
      const checkpoint = verifyAuditCheckpoint(note as string)
      if (checkpoint.log === beginnings.current().log) this.#compare(checkpoint, null)
    } catch (error) {
      // A damaged checkpoint must not prevent startup. `verifyLog` reports it.
      logger.error({ error: errorText(error) }, 'audit: the newest checkpoint is damaged')
    }
  }

  judge(note: string, witness: NodeId): boolean {
    const { node, beginnings } = this.#components
    const checkpoint = verifyAuditCheckpoint(note)
    if (checkpoint.origin !== node) {
      throw new AskeeError(
        'audit/origin',
        `${witness} showed a checkpoint of ${checkpoint.origin}, not of this node`,
      )
    }
    if (checkpoint.log === beginnings.current().log) return this.#compare(checkpoint, witness)
    if (beginnings.knows(checkpoint.log)) return true
    this.#raise(
      'audit/log-anew',
      witness,
      `this node had a log of ${checkpoint.size} entries that is not here: it was lost, or the data directory was recreated`,
      note,
    )
    return false
  }

  convicted(log: string, from: NodeId, text: string): void {
    if (log === this.#components.beginnings.current().log) this.#raise('audit/convicted', from, text, null)
  }

  async accept(reason: string): Promise<LogStartRecord> {
    const { beginnings } = this.#components
    this.assertHeld()
    const alarms = this.alarms()
    const former = alarms.flatMap(({ note }): FormerLog[] => {
      if (note === null) return []
      const { log, size } = verifyAuditCheckpoint(note)
      return log === '' ? [] : [{ log, size }]
    })
    return beginnings.begin(reason, former)
  }

  onAlarm(listener: (alarm: AuditAlarm) => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  #compare({ size, root, extensions, note }: SignedCheckpoint, witness: NodeId | null): boolean {
    const { log, stores = [] } = this.#components
    // A witness's checkpoint cannot distinguish a restored directory from a second copy that also ran.
    const cloned = 'either a copy of this data directory runs or ran elsewhere'
    if (size > log.size()) {
      const text =
        witness === null
          ? `the log had ${size} entries and has ${log.size()} now: it was rolled back`
          : `another node has seen ${size} entries of this log, and this machine has ${log.size()}: ${cloned}, or an older copy was restored here`
      return this.#raise('audit/rolled-back', witness, text, note)
    }
    if (!bytesEqual(log.root(size), root)) {
      const text =
        witness === null
          ? `the log's first ${size} entries have changed`
          : `the first ${size} entries of this log differ from those that another node has seen: ${cloned}, or the log was changed`
      return this.#raise('audit/forked', witness, text, note)
    }
    const older = findStoreRollback(stores, extensions)
    if (older === undefined) return true
    return this.#raise(older.code as AlarmCode, witness, older.message, note)
  }

  #raise(code: AlarmCode, witness: NodeId | null, text: string, note: string | null): false {
    const { beginnings, clock, logger } = this.#components
    const alarm: AuditAlarm = { code, witness, text, note, at: clock.now() }
    if (!this.#alarms.add(beginnings.current().log, alarm)) return false
    logger.error({ code, witness }, `audit: ${text}`)
    for (const listener of this.#listeners) listener(alarm)
    return false
  }
}
