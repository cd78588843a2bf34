import {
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
import {
  MAX_WITNESS_MESSAGE_BYTES,
  STORED_CHECKPOINTS_PROTOCOL,
  storedCheckpointsResponseSchema,
} from './protocol.ts'

/** Request timeout, longer than any honest response takes. */
const TIMEOUT_MS = 5_000
/** Number of attempts per peer, because a peer that has just started may not be ready. */
const ATTEMPTS = 3
const RETRY_MS = 2_000
/** Maximum number of peers that `askAll` queries. A few suffice, because one stored checkpoint reveals a rewritten log. */
const MAX_QUERIED = 8

/** The error codes with which `LogHealthTracker.judge` rejects a checkpoint that is malformed or belongs to another node. */
const INVALID_NOTE_CODES: ReadonlySet<string> = new Set([
  'audit/checkpoint',
  'audit/signature',
  'audit/origin',
])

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
  readonly timers: Timers
  readonly logger: Logger
}

export interface RollbackDetectorInit {
  readonly retryPeriod?: Milliseconds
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
  /**
   * Queries connected peers and checks their stored checkpoints.
   * @throws if the comparison fails, for example on a disk error
   */
  askAll(signal?: AbortSignal): Promise<WitnessSurveyResult>
}

export function createRollbackDetector(
  components: RollbackDetectorComponents,
  init: RollbackDetectorInit = {},
): RollbackDetector {
  return new MeshRollbackDetector(components, init)
}

class MeshRollbackDetector implements RollbackDetector {
  readonly #components: RollbackDetectorComponents
  readonly #stopping = new AbortController()
  readonly #running = new Set<Promise<unknown>>()
  readonly #retryPeriod: Milliseconds
  /** Connected peers that have not responded, with the number of attempts. */
  readonly #attempts = new Map<NodeId, number>()
  readonly #cleanup: (() => void)[] = []
  #answered = false

  constructor(components: RollbackDetectorComponents, { retryPeriod = RETRY_MS }: RollbackDetectorInit) {
    this.#components = components
    this.#retryPeriod = retryPeriod
  }

  async start(): Promise<void> {
    const { mesh, standing, timers } = this.#components
    standing.checkOwn()
    this.#cleanup.push(
      mesh.onPeer((peer, state) => {
        this.#attempts.delete(peer)
        if (state === 'connected') this.#track(this.ask(peer))
      }),
      timers.every(this.#retryPeriod, () => {
        for (const peer of this.#attempts.keys()) this.#track(this.ask(peer))
      }),
    )
    for (const peer of mesh.peers()) this.#track(this.ask(peer))
  }

  async stop(): Promise<void> {
    for (const clean of this.#cleanup.splice(0)) clean()
    this.#stopping.abort()
    await Promise.all(this.#running)
  }

  isAnswered(): boolean {
    return this.#answered
  }

  async ask(peer: NodeId, signal?: AbortSignal): Promise<boolean> {
    const kept = await this.#fetch(peer, signal)
    if (kept === undefined) {
      this.#countFailure(peer)
      return false
    }
    let isConsistent: boolean
    try {
      isConsistent = this.#check({ witness: peer, notes: kept })
    } catch (error) {
      // The response could not be checked, so retry without a limit.
      if (!this.#attempts.has(peer) && this.#isConnected(peer)) this.#attempts.set(peer, 0)
      throw error
    }
    this.#attempts.delete(peer)
    this.#answered = true
    return isConsistent
  }

  #countFailure(peer: NodeId): void {
    const attempts = (this.#attempts.get(peer) ?? 0) + 1
    if (attempts < ATTEMPTS && this.#isConnected(peer)) this.#attempts.set(peer, attempts)
    else this.#attempts.delete(peer)
    // A peer that never responds must not keep this node from working for others.
    if (attempts >= ATTEMPTS) this.#answered = true
  }

  async askAll(signal?: AbortSignal): Promise<WitnessSurveyResult> {
    const peers = this.#components.mesh.peers().slice(0, MAX_QUERIED)
    const answers = await Promise.all(
      peers.map(async (witness) => ({ witness, notes: await this.#fetch(witness, signal) })),
    )
    const answered = answers.flatMap(({ witness, notes }) =>
      notes === undefined ? [] : [{ witness, notes }],
    )
    const kept = answered.filter(({ notes }) => notes.length > 0)
    for (const answer of kept) this.#check(answer)
    return { asked: peers.length, answered: answered.length, kept }
  }

  #isConnected(peer: NodeId): boolean {
    return this.#components.mesh.peers().includes(peer)
  }

  #check({ witness, notes }: CheckpointsAtWitness): boolean {
    const { standing, logger } = this.#components
    let isConsistent = true
    for (const note of notes) {
      try {
        // Check every note, so that all alarms are raised.
        isConsistent = standing.judge(note, witness) && isConsistent
      } catch (error) {
        // A disk error is no verdict on the note, so the caller must not count it as a response.
        if (!INVALID_NOTE_CODES.has(errorCode(error) ?? '')) throw error
        // Another node's note, or a malformed one, is no evidence about this log.
        logger.debug({ peer: witness, error: errorText(error) }, 'a witness sent an invalid checkpoint')
        isConsistent = false
      }
    }
    return isConsistent
  }

  async #fetch(peer: NodeId, signal: AbortSignal | undefined): Promise<string[] | undefined> {
    const { mesh, logger } = this.#components
    const stopping = this.#stopping.signal
    try {
      const bytes = await mesh.request(peer, STORED_CHECKPOINTS_PROTOCOL, encode({ v: 1 }), {
        maxResponseBytes: MAX_WITNESS_MESSAGE_BYTES,
        timeout: TIMEOUT_MS,
        signal: signal === undefined ? stopping : AbortSignal.any([signal, stopping]),
      })
      return decode(bytes, storedCheckpointsResponseSchema, MAX_WITNESS_MESSAGE_BYTES).notes
    } catch (error) {
      logger.debug({ peer, error: errorText(error) }, 'a witness did not send its stored checkpoints')
      return undefined
    }
  }

  #track(work: Promise<unknown>): void {
    const done = work
      .catch((error: unknown) =>
        this.#components.logger.error({ error: errorText(error) }, 'a witness could not be asked'),
      )
      .finally(() => this.#running.delete(done))
    this.#running.add(done)
  }
}
