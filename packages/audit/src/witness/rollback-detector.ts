import {
  BoundedMap,
  decode,
  encode,
  errorCode,
  errorText,
  type Logger,
  type Mesh,
  type Milliseconds,
  type NodeId,
  type Startable,
  type Timers,
} from '@askee/core'
import type { LogHealthTracker } from '../own/log-health.ts'
import { type LogStartRecord, verifyLogStartRecord } from '../own/log-start-record.ts'
import { createBackgroundTasks } from './background.ts'
import {
  MAX_WITNESS_MESSAGE_BYTES,
  START_RECORD_PROTOCOL,
  STORED_CHECKPOINTS_PROTOCOL,
  startRecordResponseSchema,
  storedCheckpointsResponseSchema,
} from './protocol.ts'

/** Request timeout, longer than any honest response takes. */
const TIMEOUT_MS = 5_000
/** Number of attempts per peer, because a peer that has just started may not be ready. */
const ATTEMPTS = 3
const RETRY_MS = 2_000
/** Maximum number of peers that `askAll` queries. A few suffice, because one stored checkpoint reveals a rewritten log. */
const MAX_QUERIED = 8
/** A peer whose checkpoints matched is not asked again on reconnecting, for up to this long. */
const RECHECK_MS = 3_600_000
const MAX_CHECKED = 20_000
/** Interval at which a few connected witnesses are asked again, so that an idle node also learns of a copy of itself. */
const POLL_MS = 600_000
const MAX_POLLED = 3

/** The error codes with which `LogHealthTracker.judge` rejects a checkpoint that is malformed or belongs to another node. */
const INVALID_NOTE_CODES = ['audit/checkpoint', 'audit/signature', 'audit/origin']

/** The checkpoints of this node's logs that one witness has stored. */
export interface CheckpointsAtWitness {
  readonly witness: NodeId
  readonly notes: readonly string[]
}

/** The result of asking the connected peers for their stored checkpoints of this node's logs. */
export interface WitnessSurveyResult {
  readonly asked: number
  readonly answered: number
  /** The responses that contained at least one checkpoint. */
  readonly kept: readonly CheckpointsAtWitness[]
}

export interface RollbackDetectorComponents {
  readonly mesh: Mesh
  readonly standing: LogHealthTracker
  /** The owner that signs this node's start records. */
  readonly owner?: NodeId
  /** The peers that have cosigned this node's log recently. */
  readonly witnesses?: () => readonly NodeId[]
  readonly timers: Timers
  readonly logger: Logger
}

/**
 * When a peer connects, fetches that peer's copies of this node's checkpoints and compares them with the local state. This is the
 * only way to detect a rollback of the whole data directory (STO-1).
 */
export interface RollbackDetector extends Startable {
  /**
   * Whether at least one peer has been asked since startup, and has either responded or failed all attempts. Without peers this
   * stays false. That is harmless, because a node without peers receives no work.
   */
  isAnswered(): boolean
  /**
   * Fetches a peer's copies of this node's checkpoints, and compares them with the local state.
   * @returns whether the peer responded and its checkpoints match
   * @throws if the comparison fails, for example on a disk error; the peer is then queried again
   */
  ask(peer: NodeId, signal?: AbortSignal): Promise<boolean>
  /** Queries connected peers and checks their stored checkpoints. It throws in the same cases as `ask`. */
  askAll(signal?: AbortSignal): Promise<WitnessSurveyResult>
}

export function createRollbackDetector(
  { mesh, standing: health, owner, witnesses = () => [], timers, logger }: RollbackDetectorComponents,
  { retryPeriod = RETRY_MS }: { readonly retryPeriod?: Milliseconds } = {},
): RollbackDetector {
  const tasks = createBackgroundTasks(logger, 'a witness could not be asked')
  /** Connected peers that have not responded, with the number of attempts. */
  const attempts = new Map<NodeId, number>()
  const checked = new BoundedMap<NodeId, true>(MAX_CHECKED)
  let isAnswered = false

  async function fetchNotes(peer: NodeId, signal: AbortSignal | undefined): Promise<string[] | undefined> {
    try {
      const bytes = await mesh.request(peer, STORED_CHECKPOINTS_PROTOCOL, encode({ v: 1 }), {
        maxResponseBytes: MAX_WITNESS_MESSAGE_BYTES,
        timeout: TIMEOUT_MS,
        signal: signal === undefined ? tasks.signal : AbortSignal.any([signal, tasks.signal]),
      })
      return decode(bytes, storedCheckpointsResponseSchema, MAX_WITNESS_MESSAGE_BYTES).notes
    } catch (error) {
      logger.debug({ peer, error: errorText(error) }, 'a witness did not send its stored checkpoints')
      return undefined
    }
  }

  /** Returns undefined if the witness sends no valid record of that log. */
  async function fetchStartRecord(witness: NodeId, log: string): Promise<LogStartRecord | undefined> {
    try {
      const options = {
        maxResponseBytes: MAX_WITNESS_MESSAGE_BYTES,
        timeout: TIMEOUT_MS,
        signal: tasks.signal,
      }
      const bytes = await mesh.request(witness, START_RECORD_PROTOCOL, encode({ v: 1, log }), options)
      const { beginning } = decode(bytes, startRecordResponseSchema, MAX_WITNESS_MESSAGE_BYTES)
      const record = beginning && verifyLogStartRecord(beginning)
      // Anybody can sign a start record, so a witness could otherwise invent the reason.
      return record?.log === log && record.owner === owner ? record : undefined
    } catch (error) {
      logger.debug({ peer: witness, error: errorText(error) }, 'a witness did not send a start record')
      return undefined
    }
  }

  async function check({ witness, notes }: CheckpointsAtWitness): Promise<boolean> {
    const rivals = health.findRivals(notes)
    const starts = await Promise.all(rivals.map(({ log }) => fetchStartRecord(witness, log)))
    // The owner may have accepted an alarm during the requests.
    for (const rival of rivals.length > 0 ? health.findRivals(notes).reverse() : [])
      health.copied(
        rival,
        witness,
        starts.find((start) => start?.log === rival.log),
      )
    let isConsistent = rivals.length === 0
    for (const note of notes) {
      if (rivals.some((rival) => rival.note === note)) continue
      try {
        // Check every note, so that all alarms are raised.
        isConsistent = health.judge(note, witness) && isConsistent
      } catch (error) {
        // A disk error is no verdict on the note, so the caller must not count it as a response.
        if (!INVALID_NOTE_CODES.includes(errorCode(error) ?? '')) throw error
        // Another node's note, or a malformed one, is no evidence about this log.
        logger.debug({ peer: witness, error: errorText(error) }, 'a witness sent an invalid checkpoint')
        isConsistent = false
      }
    }
    return isConsistent
  }

  async function ask(peer: NodeId, signal?: AbortSignal): Promise<boolean> {
    const notes = await fetchNotes(peer, signal)
    if (notes === undefined) {
      const failures = (attempts.get(peer) ?? 0) + 1
      if (failures < ATTEMPTS && mesh.isConnected(peer)) attempts.set(peer, failures)
      else attempts.delete(peer)
      // A peer that never responds must not keep this node from working for others.
      if (failures >= ATTEMPTS) isAnswered = true
      return false
    }
    try {
      const isConsistent = await check({ witness: peer, notes })
      if (isConsistent) checked.set(peer, true)
      attempts.delete(peer)
      isAnswered = true
      return isConsistent
    } catch (error) {
      // The response could not be checked, so retry without a limit.
      if (!attempts.has(peer) && mesh.isConnected(peer)) attempts.set(peer, 0)
      throw error
    }
  }

  return {
    async start() {
      health.checkOwn()
      tasks.cleanup.push(
        mesh.onPeer((peer, state) => {
          attempts.delete(peer)
          if (state === 'connected' && !checked.has(peer)) tasks.track(ask(peer))
        }),
        timers.every(RECHECK_MS, () => checked.clear()),
        timers.every(POLL_MS, () => {
          const connected = witnesses().filter((peer) => mesh.isConnected(peer))
          for (const peer of connected.slice(0, MAX_POLLED)) tasks.track(ask(peer))
        }),
        timers.every(retryPeriod, () => {
          for (const peer of attempts.keys()) tasks.track(ask(peer))
        }),
      )
      for (const peer of mesh.peers()) tasks.track(ask(peer))
    },
    stop: tasks.stop,
    isAnswered: () => isAnswered,
    ask,
    async askAll(signal) {
      const peers = mesh.peers().slice(0, MAX_QUERIED)
      const answers = await Promise.all(
        peers.map(async (witness) => ({ witness, notes: await fetchNotes(witness, signal) })),
      )
      const answered = answers.flatMap(({ witness, notes }) => (notes ? [{ witness, notes }] : []))
      const kept = answered.filter(({ notes }) => notes.length > 0)
      for (const answer of kept) await check(answer)
      return { asked: peers.length, answered: answered.length, kept }
    },
  }
}
