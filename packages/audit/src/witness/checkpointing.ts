import {
  AskeeError,
  BoundedMap,
  type Clock,
  confirmedTime,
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
import { commitInBackground, type Database, syncCommits, whenSynced } from '@askee/store'
import { type SignedCheckpoint, signCheckpoint, verifyAuditCheckpoint } from '../checkpoint.ts'
import type { AuditLog } from '../log.ts'
import { type CheckpointRow, CheckpointTable } from '../own/checkpoint-table.ts'
import type { LogHealthTracker } from '../own/log-health.ts'
import type { LogStartStore } from '../own/log-start-store.ts'
import { buildFingerprintLines } from '../own/store-fingerprints.ts'
import { signConsistencyClaim } from './claim.ts'
import {
  MAX_WITNESS_MESSAGE_BYTES,
  refusalCodeOf,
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
/** Cosignatures per checkpoint. With three, an honest witness remains if one is offline and one colludes with the owner. */
const WITNESSES = 3
/** Maximum number of peers that are asked to cosign in one round. */
const ASKED_PER_ROUND = 8
/** How long to skip a peer that accepts no more logs. A requester would otherwise be asked by its whole crowd. */
const DECLINE_BACKOFF_MS = 600_000
const MAX_TRACKED_PEERS = 1024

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
  const { log, database, identity, mesh, clock, timers, logger, stores = [] } = components
  const { beginnings: startRecords, standing: health, inquiry: rollbackDetector } = components
  const { signPeriod = SIGN_PERIOD_MS, cosignPeriod = COSIGN_PERIOD_MS, witnesses = WITNESSES } = init
  const table = new CheckpointTable(database)
  /** The peers whose copies of this node's checkpoints have been compared with the local log since startup. */
  const checkedPeers = new BoundedMap<NodeId, true>(MAX_TRACKED_PEERS)
  const declinedUntil = new BoundedMap<NodeId, Milliseconds>(MAX_TRACKED_PEERS)
  const stopped = new AbortController()
  let cancels: (() => void)[] = []
  let round: Promise<number> | undefined

  async function collectCosignatures(signal: AbortSignal | undefined): Promise<number> {
    const newest = table.newest()
    if (newest === undefined || health.isHeld()) return 0
    // A new log has started but has no checkpoint yet, and the previous one has ended.
    if (verifyAuditCheckpoint(newest.note).log !== startRecords.current().log) return 0
    const cosigners = new Set(table.witnessesOf(newest.size))
    if (cosigners.size >= witnesses) return cosigners.size
    // Prefer earlier witnesses, because their records reach further back.
    const known = new Set(table.recentWitnesses())
    const now = clock.monotonic()
    const peers = mesh
      .peers()
      .filter((peer) => !cosigners.has(peer) && (declinedUntil.get(peer) ?? now) <= now)
    const order = [...peers.filter((peer) => known.has(peer)), ...peers.filter((peer) => !known.has(peer))]
    for (const peer of order.slice(0, ASKED_PER_ROUND)) {
      if (cosigners.size >= witnesses || signal?.aborted) break
      try {
        if (await cosignWith(peer, newest, signal)) cosigners.add(peer)
      } catch (error) {
        const refusal = refusalCodeOf(error)
        if (refusal === 'audit/witness-full') declinedUntil.set(peer, now + DECLINE_BACKOFF_MS)
        // Another computer has begun a newer log.
        if (refusal === 'audit/ended') await rollbackDetector.ask(peer, signal)
        logger.debug({ peer, error: errorText(error) }, 'a witness did not cosign')
      }
      if (health.isHeld()) return 0
    }
    return cosigners.size
  }

  async function cosignWith(peer: NodeId, { note, size }: CheckpointRow, signal?: AbortSignal) {
    const request = async (known: number, statement?: Uint8Array): Promise<WitnessResponse> => {
      const from = Math.min(known, size)
      const growth = { note, from, root: log.root(from), proof: log.proveGrowth(from, size) }
      const claim = signConsistencyClaim(identity, growth)
      const beginning = from === 0 ? (statement ?? startRecords.current().bytes) : null
      const options = { maxResponseBytes: MAX_WITNESS_MESSAGE_BYTES, ...(signal && { signal }) }
      const bytes = await mesh.request(peer, WITNESS_PROTOCOL, encode({ claim, beginning }), options)
      return decode(bytes, witnessResponseSchema, MAX_WITNESS_MESSAGE_BYTES)
    }
    await whenSynced(database)
    // Check for a rollback first: a checkpoint of a rolled-back log would be evidence against its honest owner.
    if (!checkedPeers.has(peer)) {
      if (!(await rollbackDetector.ask(peer, signal))) return false
      checkedPeers.set(peer, true)
    }
    let response = await request(table.lastCosignedBy(peer))
    if (response.state === 'unknown') response = await request(0)
    if (response.state === 'known') {
      if (!health.judge(response.note, peer)) return false
      const tracked = verifyAuditCheckpoint(response.note).log
      // The witness may still track a former log that the current start record does not list.
      if (tracked !== startRecords.current().log)
        response = await request(0, startRecords.startRecordFor(tracked))
      else if (response.size <= size) response = await request(response.size)
    }
    if (response.state !== 'cosigned') return false
    const { cosignatures } = verifyAuditCheckpoint(note + response.line)
    if (!cosignatures.some(({ witness }) => witness === peer)) {
      throw new AskeeError('audit/cosignature', `${peer} sent an invalid cosignature`)
    }
    const { line } = response
    commitInBackground(database, () => table.addCosignature(size, peer, line))
    return true
  }

  function signNewest(): SignedCheckpoint {
    const size = log.size()
    const newest = table.newest()
    if (newest?.size === size) return verifyAuditCheckpoint(newest.note)
    health.assertGood()
    const { log: name } = startRecords.current()
    const extensions = buildFingerprintLines(stores)
    const note = signCheckpoint(identity, { log: name, size, root: log.root(), extensions })
    commitInBackground(database, () => table.add(size, clock.now(), note))
    return verifyAuditCheckpoint(note)
  }

  /** A checkpoint leaves this service only when it is on disk. After a power cut it would otherwise prove a rollback. */
  function published<T>(checkpoint: T): T {
    syncCommits(database)
    return checkpoint
  }

  function signIfGrown(): void {
    if (!health.isHeld() && log.size() > (table.newest()?.size ?? 0)) signNewest()
  }

  /** Wraps a timer callback so that its errors, such as a full disk, are logged instead of crashing the agent. */
  const guarded = (message: string, action: () => void) => (): void => {
    try {
      action()
    } catch (error) {
      logger.error({ error: errorText(error) }, message)
    }
  }

  const service: CheckpointService = {
    async start() {
      const prune = guarded('superfluous checkpoints could not be deleted', () => {
        const pruned = table.prune(confirmedTime(clock))
        if (pruned > 0) logger.debug({ pruned }, 'superfluous checkpoints deleted')
      })
      const sign = guarded('the audit log could not be signed', () => {
        health.settle()
        signIfGrown()
      })
      prune()
      cancels = [
        timers.every(signPeriod, sign),
        timers.every(cosignPeriod, () => {
          void service
            .cosign(stopped.signal)
            .catch((error: unknown) =>
              logger.debug({ error: errorText(error) }, 'witnesses could not be asked'),
            )
        }),
        timers.every(PRUNE_PERIOD_MS, prune),
      ]
    },
    async stop() {
      for (const cancel of cancels.splice(0)) cancel()
      stopped.abort()
      await round?.catch(() => undefined)
      signIfGrown()
    },
    latest() {
      const newest = table.newest()
      return newest && published(table.open(newest))
    },
    cosigned() {
      const checkpoint = table.cosigned()
      return checkpoint?.log === startRecords.current().log ? checkpoint : undefined
    },
    covering: (size) => published(table.covering(size)),
    sign: () => published(signNewest()),
    cosign(signal) {
      round ??= collectCosignatures(signal).finally(() => {
        round = undefined
      })
      return round
    },
  }
  return service
}
