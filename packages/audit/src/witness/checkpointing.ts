import {
  AskeeError,
  type Clock,
  decode,
  encode,
  errorText,
  type Logger,
  type Mesh,
  type Milliseconds,
  type NodeId,
  type Startable,
  type Timers,
} from '@askee/core'
import type { Identity } from '@askee/keys'
import type { Database } from '@askee/store'
import { type SignedCheckpoint, signCheckpoint, verifyAuditCheckpoint } from '../checkpoint.ts'
import type { AuditLog } from '../log.ts'
import { type CheckpointRow, CheckpointTable } from '../own/checkpoint-table.ts'
import type { LogHealthTracker } from '../own/log-health.ts'
import type { LogStartStore } from '../own/log-start-store.ts'
import { buildFingerprintLines } from '../own/store-fingerprints.ts'
import { signConsistencyClaim } from './claim.ts'
import {
  MAX_WITNESS_MESSAGE_BYTES,
  WITNESS_PROTOCOL,
  type WitnessResponse,
  witnessResponseSchema,
} from './protocol.ts'
import type { RollbackDetector } from './rollback-detector.ts'

/** Minimum interval between checkpoints. None is signed if the log has not grown. */
const SIGN_PERIOD_MS = 1_000
/** Interval between cosignature requests. It is longer than the interval between checkpoints, to reduce the load on witnesses. */
const COSIGN_PERIOD_MS = 10_000
const PRUNE_PERIOD_MS = 3_600_000
/**
 * How many cosignatures a checkpoint should get. With three, one honest witness remains if another is offline and the third
 * colludes with the log's owner.
 */
const WITNESSES = 3
/** Maximum number of peers that are asked to cosign in one round. */
const ASKED_PER_ROUND = 8

export interface CheckpointServiceComponents {
  readonly log: AuditLog
  readonly database: Database
  readonly beginnings: LogStartStore
  readonly standing: LogHealthTracker
  /** Compares this node's log with a peer's copies of this node's checkpoints. It runs before that peer is asked to cosign. */
  readonly inquiry: RollbackDetector
  readonly identity: Identity
  readonly mesh: Mesh
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
  /** Encrypted databases whose fingerprints are included in checkpoints, so that witnesses can expose a rollback. */
  readonly stores?: readonly Database[]
}

export interface CheckpointServiceInit {
  readonly signPeriod?: Milliseconds
  readonly cosignPeriod?: Milliseconds
  readonly witnesses?: number
}

/** Periodically signs checkpoints of the log and collects cosignatures. */
export interface CheckpointService extends Startable {
  /** The newest checkpoint, with its cosignatures so far. */
  latest(): SignedCheckpoint | undefined
  /** The current log's newest checkpoint that a witness has cosigned. */
  cosigned(): SignedCheckpoint | undefined
  /** The newest checkpoint of at least `size` entries, preferring cosigned ones. */
  covering(size: number): SignedCheckpoint | undefined
  /**
   * Signs a checkpoint of the whole log now.
   * @throws AskeeError with the alarm's code while an alarm is open, because the checkpoint might contradict one that
   *   witnesses have, which would be evidence of a fork
   */
  sign(): SignedCheckpoint
  /**
   * Asks witnesses to cosign the newest checkpoint, until it has enough cosignatures. Does nothing while an alarm is open,
   * because the checkpoint might contradict an earlier checkpoint that a witness has stored.
   * @returns the number of cosignatures
   */
  cosign(signal?: AbortSignal): Promise<number>
}

export function createCheckpointService(
  components: CheckpointServiceComponents,
  init: CheckpointServiceInit = {},
): CheckpointService {
  return new LogCheckpointing(components, init)
}

class LogCheckpointing implements CheckpointService {
  readonly #components: CheckpointServiceComponents
  readonly #init: CheckpointServiceInit
  readonly #checkpoints: CheckpointTable
  /** The peers whose copies of this node's checkpoints have been compared with the local log since startup. */
  readonly #checkedPeers = new Set<NodeId>()
  #cancels: (() => void)[] = []
  #round: Promise<number> | undefined
  readonly #stopped = new AbortController()

  constructor(components: CheckpointServiceComponents, init: CheckpointServiceInit) {
    this.#components = components
    this.#init = init
    this.#checkpoints = new CheckpointTable(components.database)
  }

  async start(): Promise<void> {
    const { timers, logger } = this.#components
    const prune = this.#guarded('superfluous checkpoints could not be deleted', () => this.#prune())
    prune()
    this.#cancels = [
      timers.every(
        this.#init.signPeriod ?? SIGN_PERIOD_MS,
        this.#guarded('the audit log could not be signed', () => {
          this.#components.standing.settle()
          if (!this.#components.standing.isHeld()) this.#signNew()
        }),
      ),
      timers.every(this.#init.cosignPeriod ?? COSIGN_PERIOD_MS, () => {
        void this.cosign(this.#stopped.signal).catch((error: unknown) =>
          logger.debug({ error: errorText(error) }, 'witnesses could not be asked'),
        )
      }),
      timers.every(PRUNE_PERIOD_MS, prune),
    ]
  }

  async stop(): Promise<void> {
    for (const cancel of this.#cancels.splice(0)) cancel()
    this.#stopped.abort()
    await this.#round?.catch(() => undefined)
    if (!this.#components.standing.isHeld()) this.#signNew()
  }

  latest(): SignedCheckpoint | undefined {
    const newest = this.#checkpoints.newest()
    return newest === undefined ? undefined : this.#checkpoints.open(newest)
  }

  cosigned(): SignedCheckpoint | undefined {
    const seen = this.#checkpoints.cosigned()
    return seen?.log === this.#components.beginnings.current().log ? seen : undefined
  }

  covering(size: number): SignedCheckpoint | undefined {
    return this.#checkpoints.covering(size)
  }

  sign(): SignedCheckpoint {
    const { log, identity, clock, beginnings, stores = [] } = this.#components
    const size = log.size()
    const newest = this.#checkpoints.newest()
    if (newest?.size === size) return verifyAuditCheckpoint(newest.note)
    this.#components.standing.assertGood()
    const { log: name } = beginnings.current()
    const extensions = buildFingerprintLines(stores)
    const note = signCheckpoint(identity, { log: name, size, root: log.root(), extensions })
    this.#checkpoints.add(size, clock.now(), note)
    return verifyAuditCheckpoint(note)
  }

  cosign(signal?: AbortSignal): Promise<number> {
    this.#round ??= this.#collectCosignatures(signal).finally(() => {
      this.#round = undefined
    })
    return this.#round
  }

  async #collectCosignatures(signal: AbortSignal | undefined): Promise<number> {
    const { mesh, logger, standing, beginnings } = this.#components
    const newest = this.#checkpoints.newest()
    if (newest === undefined || standing.isHeld()) return 0
    // A new log has started but has no checkpoint yet, and the previous one has ended.
    if (verifyAuditCheckpoint(newest.note).log !== beginnings.current().log) return 0
    const wanted = this.#init.witnesses ?? WITNESSES
    const cosigners = new Set(this.#checkpoints.witnessesOf(newest.size))
    // Prefer earlier witnesses, because their records reach further back.
    const known = new Set(this.#checkpoints.recentWitnesses())
    const peers = mesh.peers().filter((peer) => !cosigners.has(peer))
    const order = [...peers.filter((peer) => known.has(peer)), ...peers.filter((peer) => !known.has(peer))]
    for (const peer of order.slice(0, ASKED_PER_ROUND)) {
      if (cosigners.size >= wanted || signal?.aborted) break
      try {
        if (await this.#cosignWith(peer, newest, signal)) cosigners.add(peer)
      } catch (error) {
        logger.debug({ peer, error: errorText(error) }, 'a witness did not cosign')
      }
      if (standing.isHeld()) return 0
    }
    return cosigners.size
  }

  async #cosignWith(peer: NodeId, newest: CheckpointRow, signal: AbortSignal | undefined): Promise<boolean> {
    const { standing, inquiry, beginnings } = this.#components
    // Check for a rollback first: a checkpoint of a rolled-back log would be evidence against its honest
    // owner.
    if (!this.#checkedPeers.has(peer)) {
      if (!(await inquiry.ask(peer, signal))) return false
      this.#checkedPeers.add(peer)
    }
    let response = await this.#request(peer, newest, this.#checkpoints.lastCosignedBy(peer), signal)
    if (response.state === 'unknown') response = await this.#request(peer, newest, 0, signal)
    if (response.state === 'known') {
      if (!standing.judge(response.note, peer)) return false
      const { log } = verifyAuditCheckpoint(response.note)
      if (log !== beginnings.current().log) {
        // The witness still tracks a former log that the current start record does not list.
        response = await this.#request(peer, newest, 0, signal, beginnings.naming(log))
      } else {
        if (response.size > newest.size) return false
        response = await this.#request(peer, newest, response.size, signal)
      }
    }
    if (response.state !== 'cosigned') return false
    const { cosignatures } = verifyAuditCheckpoint(newest.note + response.line)
    if (!cosignatures.some(({ witness }) => witness === peer)) {
      throw new AskeeError('audit/cosignature', `${peer} sent an invalid cosignature`)
    }
    this.#checkpoints.addCosignature(newest.size, peer, response.line)
    return true
  }

  async #request(
    peer: NodeId,
    { note, size }: CheckpointRow,
    known: number,
    signal: AbortSignal | undefined,
    statement?: Uint8Array,
  ): Promise<WitnessResponse> {
    const { mesh, log, identity, beginnings } = this.#components
    const from = Math.min(known, size)
    const claim = signConsistencyClaim(identity, {
      note,
      from,
      root: log.root(from),
      proof: log.proveGrowth(from, size),
    })
    const beginning = from === 0 ? (statement ?? beginnings.current().bytes) : null
    const bytes = await mesh.request(peer, WITNESS_PROTOCOL, encode({ claim, beginning }), {
      maxResponseBytes: MAX_WITNESS_MESSAGE_BYTES,
      ...(signal === undefined ? {} : { signal }),
    })
    return decode(bytes, witnessResponseSchema, MAX_WITNESS_MESSAGE_BYTES)
  }

  #signNew(): void {
    if (this.#components.log.size() > (this.#checkpoints.newest()?.size ?? 0)) this.sign()
  }

  #prune(): void {
    const { clock, logger } = this.#components
    const pruned = this.#checkpoints.prune(clock.now())
    if (pruned > 0) logger.debug({ pruned }, 'superfluous checkpoints deleted')
  }

  /** Wraps a timer callback so that its errors, such as a full disk, are logged instead of crashing the agent. */
  #guarded(what: string, action: () => void): () => void {
    return () => {
      try {
        action()
      } catch (error) {
        this.#components.logger.error({ error: errorText(error) }, what)
      }
    }
  }
}
