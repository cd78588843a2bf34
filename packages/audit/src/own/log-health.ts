import {
  AskeeError,
  bytesEqual,
  type Clock,
  errorText,
  ListenerSet,
  type Logger,
  type NodeId,
} from '@askee/core'
import type { Database } from '@askee/store'
import { type SignedCheckpoint, verifyAuditCheckpoint } from '../checkpoint.ts'
import { rivalLogOf } from '../conflict-report.ts'
import { attemptOr } from '../errors.ts'
import type { AuditLog } from '../log.ts'
import { type AlarmCode, type AuditAlarm, createAlarmStore } from './alarms.ts'
import { CheckpointTable } from './checkpoint-table.ts'
import { describeLogStart, type FormerLog, type LogStartRecord } from './log-start-record.ts'
import type { LogStartStore } from './log-start-store.ts'
import { findStoreRollback } from './store-fingerprints.ts'

const STEPS_AFTER_THEFT = 'askee help operators/keys#another-computer-uses-my-identity'
const ACCEPT = 'askee audit accept --reason WHY'
const RESTORE_ADVICE = `If you copied the data directory to set up another computer, stop that copy and give it a new, empty data directory: each computer needs its own. If you restored it, put the newest copy back, or accept this state with ${ACCEPT}. If you did neither, treat the keys as stolen: ${STEPS_AFTER_THEFT}`
const COPY_ADVICE = `If the other computer is not yours, the keys were stolen. Keep this data, and continue with a new identity: ${STEPS_AFTER_THEFT}. If it is yours, stop it for good, and continue here with ${ACCEPT}.`

/** What the owner can do about an alarm. */
export function adviceFor(code: AlarmCode): string {
  return code === 'audit/copied' ? COPY_ADVICE : RESTORE_ADVICE
}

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
  /** Compares the log and the databases with the newest stored checkpoint, and logs any alarm that a crash left unlogged. */
  checkOwn(): void
  /** Retries storing the alarms whose writes failed. Call it periodically. */
  settle(): void
  /**
   * Compares the checkpoint that a witness stored for this node with the local state. A mismatch raises an alarm.
   * @returns whether they match
   * @throws AskeeError `audit/checkpoint`, `audit/signature`, or `audit/origin` for another node's checkpoint
   */
  judge(note: string, witness: NodeId): boolean
  /**
   * Finds the checkpoints of logs that another computer began after this node's log, provided that the witness confirms this log
   * as intact. After a restore it is shorter than the witness's checkpoint, so nothing is found.
   * @param notes a witness's checkpoints, newest log first. Invalid ones are skipped
   */
  findRivals(notes: readonly string[]): SignedCheckpoint[]
  /** Raises an alarm for a checkpoint that `findRivals` returned, with the start record of its log if that is known. */
  copied(rival: SignedCheckpoint, witness: NodeId, start: LogStartRecord | undefined): void
  /** Records the owner's statement that nothing was restored here. A witness's contradicting checkpoint is then a copy's. */
  confirmCopy(): void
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
  const { log, database, beginnings: startRecords, node, stores = [], clock, logger } = components
  const store = createAlarmStore(components)
  const listeners = new ListenerSet<[AuditAlarm]>()
  const currentLog = (): string => startRecords.current().log

  function raise(code: AlarmCode, witness: NodeId | null, text: string, note: string | null): false {
    const alarm: AuditAlarm = { code, witness, text, note, at: clock.now() }
    if (!store.add(currentLog(), alarm)) return false
    logger.error({ code, witness }, `audit: ${text}`)
    listeners.emit(alarm)
    return false
  }

  function compare({ size, root, extensions, note }: SignedCheckpoint, witness: NodeId | null): boolean {
    // A witness's checkpoint cannot distinguish a restored directory from a second copy that also ran.
    const cloned = 'either a copy of this data directory runs or ran elsewhere'
    if (size > log.size()) {
      const text =
        witness === null
          ? `the log had ${size} entries and has ${log.size()} now: it was rolled back`
          : `another computer has seen ${size} entries of this log, and this computer has ${log.size()}: ${cloned}, or an older copy was restored here`
      return raise('audit/rolled-back', witness, text, note)
    }
    if (!bytesEqual(log.root(size), root)) {
      const text =
        witness === null
          ? `the log's first ${size} entries have changed`
          : `the first ${size} entries of this log differ from those that another computer has seen: ${cloned}, or the log was changed`
      return raise('audit/forked', witness, text, note)
    }
    const older = findStoreRollback(stores, extensions)
    return older === undefined || raise(older.code as AlarmCode, witness, older.message, note)
  }

  /** @param reporter the log of the computer that reported the conflict */
  function raiseReported(reporter: string, witness: NodeId): false {
    // The report may be this computer's own.
    if (tracker.alarms().some(({ code }) => code === 'audit/copied')) return false
    const text = 'another computer uses this identity, and has reported this computer as a copy'
    const isEarlier = reporter !== currentLog() && startRecords.knows(reporter)
    return raise(
      'audit/copied',
      witness,
      isEarlier ? `${text}. ${describeLogStart(startRecords.current())}` : text,
      null,
    )
  }

  const tracker: LogHealthTracker = {
    alarms: () => store.of(currentLog()),
    isHeld: () => tracker.alarms().length > 0,
    assertGood() {
      const first = tracker.alarms().find(({ code }) => code === 'audit/copied') ?? tracker.alarms()[0]
      if (first === undefined) return
      throw new AskeeError(
        first.code,
        `${first.text}. Nothing new is granted or taken on, and nothing removed from the log. ${adviceFor(first.code)}`,
      )
    },
    assertHeld() {
      if (tracker.isHeld()) return
      throw new AskeeError(
        'audit/nothing-to-accept',
        'this log has no open alarm: there is nothing to accept',
      )
    },
    settle: store.settle,
    checkOwn() {
      try {
        store.logMissing(currentLog())
      } catch (error) {
        logger.error({ error: errorText(error) }, 'audit: the alarms in the log could not be read')
      }
      const newest = new CheckpointTable(database).newest()
      if (newest === undefined) return
      try {
        const checkpoint = verifyAuditCheckpoint(newest.note)
        if (checkpoint.log === currentLog()) compare(checkpoint, null)
      } catch (error) {
        // A damaged checkpoint must not prevent startup. `verifyLog` reports it.
        logger.error({ error: errorText(error) }, 'audit: the newest checkpoint is damaged')
      }
    },
    judge(note, witness) {
      const checkpoint = verifyAuditCheckpoint(note)
      const { origin, size } = checkpoint
      if (origin !== node) {
        throw new AskeeError(
          'audit/origin',
          `${witness} showed a checkpoint of ${origin}, not of this computer`,
        )
      }
      const rival = rivalLogOf(checkpoint)
      if (rival !== undefined) return rival !== currentLog() || raiseReported(checkpoint.log, witness)
      if (checkpoint.log === currentLog()) return compare(checkpoint, witness)
      if (startRecords.knows(checkpoint.log)) return true
      const text = `another computer has seen a log of ${size} entries with this identity that is not here: either another computer uses the identity, or it was restored here without that log`
      return raise('audit/log-anew', witness, text, note)
    },
    findRivals(notes) {
      // Another witness may have seen more of this log than this one has.
      if (tracker.alarms().some(({ code }) => code === 'audit/rolled-back' || code === 'audit/forked'))
        return []
      const checkpoints = notes
        .flatMap((note) => attemptOr(() => verifyAuditCheckpoint(note), []))
        .filter((checkpoint) => checkpoint.origin === node && rivalLogOf(checkpoint) === undefined)
      const index = checkpoints.findIndex((checkpoint) => checkpoint.log === currentLog())
      const own = checkpoints[index]
      if (own === undefined || own.size > log.size() || !bytesEqual(log.root(own.size), own.root)) return []
      return checkpoints.slice(0, index).filter((checkpoint) => !startRecords.knows(checkpoint.log))
    },
    copied({ note }, witness, start) {
      const text =
        "another computer uses this identity: it began a newer audit log, although this computer's log is intact"
      raise('audit/copied', witness, start ? `${text}. ${describeLogStart(start)}` : text, note)
    },
    confirmCopy() {
      if (tracker.alarms().some(({ code }) => code === 'audit/copied')) return
      const seen = tracker
        .alarms()
        .find(({ code, witness, note }) => code.startsWith('audit/') && witness && note)
      const text =
        'another computer uses this identity: a witness has seen entries that are not here, and nothing was restored here'
      if (seen !== undefined) raise('audit/copied', null, text, seen.note)
    },
    convicted(name, from, text) {
      if (name === currentLog()) raise('audit/convicted', from, text, null)
    },
    async accept(reason) {
      tracker.assertHeld()
      const former = tracker.alarms().flatMap(({ note }): FormerLog[] => {
        if (note === null) return []
        const { log, size } = verifyAuditCheckpoint(note)
        return log === '' ? [] : [{ log, size }]
      })
      return startRecords.begin(reason, former)
    },
    onAlarm: listeners.add,
  }
  return tracker
}
