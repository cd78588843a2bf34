import {
  type Chunk,
  decodeChunkIndex,
  joinCheckpoint,
  MAX_CHUNK_BYTES,
  MAX_CHUNK_INDEX_BYTES,
  totalBytes,
} from '@askee/compute-protocol/checkpoint-index'
import { VOLUNTEER_MEMORY_LIMIT_CODE } from '@askee/compute-protocol/failure-codes'
import { requiresZkProof } from '@askee/compute-protocol/manifest'
import {
  type ChunkedCheckpoint,
  type ProgressReport,
  progressResponseSchema,
} from '@askee/compute-protocol/messages'
import { COMPUTE_PROTOCOL_IDS, PROTOCOL_LIMITS } from '@askee/compute-protocol/names'
import {
  AskeeError,
  type Digest,
  decode,
  encode,
  errorCode,
  errorText,
  type LeaseId,
  type Milliseconds,
} from '@askee/core'
import { type Checkpoint, MIN_SPOOLED_BYTES } from '@askee/sandbox'
import type { WorkerContext } from '../context.ts'
import { permitOf } from '../data/lease-data.ts'
import { trackDownload } from '../data/track-download.ts'
import type { Permit } from '../execution/consent-guard.ts'
import { isAllowed } from '../limits/clauses.ts'
import {
  HANDOVER_POLL_PERIOD,
  HANDOVER_TIMEOUT,
  REPORT_TIMEOUT,
  SHORT_REPORT_INTERVAL,
  SHORT_TASK,
} from '../timing.ts'
import type { StoredCheckpoint } from './checkpoint-store.ts'
import type { SavedTaskStore, TaskSnapshot } from './saved-tasks.ts'

type Report = Omit<ProgressReport, 'v' | 'campaign'>

interface DownloadOptions {
  /** This node's memory limit for a task. */
  readonly maxBytes: number
  readonly signal: AbortSignal
  readonly store: Pick<SavedTaskStore, 'receive'>
}

/** Approximate size in bytes of a progress report and its response. */
const MESSAGE_BYTES = 512
const SHORT_REPORT_BURST = 100

/** Reports progress to requesters, lets them download checkpoints, and downloads the checkpoints of other nodes. */
export class CheckpointExchange {
  readonly #context: WorkerContext
  /** Each lease's downloadable checkpoints, oldest first. An index digest maps to a function that withdraws that checkpoint. */
  readonly #offered = new Map<LeaseId, Map<Digest, () => void>>()
  /** The checkpoint of each lease that its requester was last known to be downloading. */
  readonly #uploading = new Map<LeaseId, Digest>()
  /** Rate limiter for the final reports of short tasks: the monotonic time from which a full burst is allowed again. */
  #refilledAt: Milliseconds = 0

  constructor(context: WorkerContext) {
    this.#context = context
  }

  /**
   * Downloads the checkpoint named in an assignment. Returns undefined if the checkpoint is missing or damaged.
   * The caller must release a stored one.
   * @throws AskeeError `mesh/*` if the requester cannot be reached, `consent/*`
   */
  async download(
    permit: Permit,
    saved: ChunkedCheckpoint,
    { maxBytes, signal, store }: DownloadOptions,
  ): Promise<TaskSnapshot<Checkpoint | StoredCheckpoint> | undefined> {
    const { gated, logger } = this.#context
    const fetch = (digest: Digest, maxBytes: number) =>
      gated.fetch(permit, digest, { maxBytes, signal, keep: false })
    try {
      const chunks = decodeChunkIndex(await fetch(saved.index, MAX_CHUNK_INDEX_BYTES))
      if (totalBytes(chunks) > maxBytes) {
        const message = 'the checkpoint is larger than the memory of a task'
        throw new AskeeError(VOLUNTEER_MEMORY_LIMIT_CODE, message)
      }
      const checkpoint = await this.#downloadChunks(permit, saved.index, chunks, { signal, store })
      // Machines differ in speed, so the time that others spent does not count against the limit here.
      return { checkpoint, fuel: saved.fuel, spent: 0, inherited: saved.cpuTime }
    } catch (error) {
      if (!['mesh/not-found', 'mesh/too-large', 'compute/checkpoint'].includes(errorCode(error) ?? ''))
        throw error
      const details = { error: errorText(error) }
      logger.warn(details, "the requester's checkpoint is missing or damaged and is not used")
      return undefined
    }
  }

  /**
   * Downloads a large checkpoint to the disk, and a small one or one that does not fit there into memory. If there is space, its
   * chunks also stay on disk until all have arrived, so that an outage loses none.
   */
  async #downloadChunks(
    permit: Permit,
    index: Digest,
    chunks: readonly Chunk[],
    { signal, store }: Omit<DownloadOptions, 'maxBytes'>,
  ): Promise<Checkpoint | StoredCheckpoint> {
    const { gated, storage } = this.#context
    const [bytes, room] = [totalBytes(chunks), storage.room(permit.consent)]
    const { onProgress, end } = trackDownload(this.#context, permit, 'checkpoint', index, bytes)
    const fetch = ({ digest }: Chunk, keep = true): Promise<Uint8Array> =>
      gated.fetch(permit, digest, { maxBytes: MAX_CHUNK_BYTES, signal, keep, onProgress })
    const join = async (keep: boolean): Promise<Checkpoint> => {
      const checkpoint = await joinCheckpoint(chunks, (chunk) => fetch(chunk, keep))
      if (keep) for (const { digest } of chunks) gated.discard(permit.consent, digest)
      return checkpoint
    }
    try {
      return await (bytes >= MIN_SPOOLED_BYTES && room > bytes
        ? store.receive(permit, chunks, fetch)
        : join(room > 2 * bytes))
    } catch (error) {
      if (!['consent/storage', 'blocks/full'].includes(errorCode(error) ?? '')) throw error
      return await join(false)
    } finally {
      end()
    }
  }

  /** Makes a new checkpoint available for download and notifies the requester. Never rejects. */
  async offer(
    permit: Permit,
    lease: LeaseId,
    stored: StoredCheckpoint,
    { fuel, cpuTime }: Pick<ChunkedCheckpoint, 'fuel' | 'cpuTime'>,
    signal: AbortSignal,
  ): Promise<void> {
    const { index } = stored
    if (!this.#mayShare(permit) || signal.aborted) return
    this.#share(permit, lease, stored)
    await this.report(permit, { lease, fuel, cpuTime, checkpoint: { index, fuel, cpuTime } }, signal)
    const offered = this.#offered.get(lease) ?? new Map()
    for (const [digest, withdraw] of offered) {
      if (digest === index) break
      if (digest === this.#uploading.get(lease)) continue
      offered.delete(digest)
      withdraw()
    }
  }

  /** Lets the requester download a stopped task's checkpoint, and waits until it has or does not want it. Never rejects. */
  async handOver(
    permit: Permit,
    lease: LeaseId,
    {
      stored,
      ...position
    }: { readonly stored: StoredCheckpoint } & Pick<ChunkedCheckpoint, 'fuel' | 'cpuTime'>,
  ): Promise<void> {
    const { isRegisteredWith, clock, timers, logger, stopping } = this.#context
    if (!this.#mayShare(permit) || !isRegisteredWith(permit.manifest.requester)) return
    const report = { lease, ...position, checkpoint: { index: stored.index, ...position } }
    const deadline = clock.monotonic() + HANDOVER_TIMEOUT
    this.#share(permit, lease, stored)
    try {
      for (let polls = 0; (await this.#report(permit, 'handover', report, stopping())) !== null; polls++) {
        if (polls === 0) logger.info({ lease }, 'handing a task over before stopping, for a minute at most')
        if (clock.monotonic() >= deadline) throw new AskeeError('mesh/timeout', 'the upload took too long')
        await timers.sleep(HANDOVER_POLL_PERIOD)
      }
    } catch (error) {
      logger.info(
        { lease, error: errorText(error) },
        'a task was not handed over; it resumes here after the next start',
      )
    } finally {
      this.withdraw(lease)
    }
  }

  /**
   * Sends a progress report, and returns the checkpoint that the requester is downloading, or null. Returns undefined if the
   * report was not delivered.
   */
  async report(permit: Permit, report: Report, signal: AbortSignal): Promise<Digest | null | undefined> {
    const isAway = this.#context.leases.state.unreachable.has(permit.manifest.requester)
    if (signal.aborted || isAway) return undefined
    try {
      return await this.#report(permit, 'progress', report, signal)
    } catch (error) {
      const { logger } = this.#context
      logger.debug({ lease: report.lease, error: errorText(error) }, 'progress was not reported')
      return undefined
    }
  }

  /** Reports the CPU time of a task that has ended. Returns false if the report should be repeated. */
  async reportEnd(permit: Permit, report: Report, signal: AbortSignal): Promise<boolean> {
    if (report.cpuTime < SHORT_TASK) {
      const now = this.#context.clock.monotonic()
      const refilledAt = Math.max(now, this.#refilledAt) + SHORT_REPORT_INTERVAL
      if (!permit.manifest.ceilings || refilledAt > now + SHORT_REPORT_BURST * SHORT_REPORT_INTERVAL)
        return true
      this.#refilledAt = refilledAt
    }
    return (await this.report(permit, report, signal)) !== undefined
  }

  /**
   * Reports the CPU time of a task that finished while its requester was away, unless that is done.
   * @throws AskeeError `mesh/*` if the requester is still away
   */
  async reportLate(lease: LeaseId): Promise<void> {
    const { leases, leaseData, stopping } = this.#context
    const data = leaseData.get(lease)
    if (!data?.result || data.isReported || !leases.get(lease)?.isBuffered) return
    const { fuel, cpuTime } = data.result
    try {
      await this.#report(permitOf(data), 'progress', { lease, fuel, cpuTime, checkpoint: null }, stopping())
    } catch (error) {
      if (errorCode(error) !== 'mesh/refused') throw error
    }
    data.isReported = true
  }

  /** Stops offering a lease's checkpoints for download. The checkpoint that the task saved locally stays pinned. */
  withdraw(lease: LeaseId): void {
    for (const withdraw of this.#offered.get(lease)?.values() ?? []) withdraw()
    this.#offered.delete(lease)
    this.#uploading.delete(lease)
  }

  #mayShare(permit: Permit): boolean {
    // A checkpoint would reveal the answer that a proof keeps secret.
    return !requiresZkProof(permit.manifest) && isAllowed(this.#context.consents, permit, 'saved-states')
  }

  #share(permit: Permit, lease: LeaseId, stored: StoredCheckpoint): void {
    const { consent, campaign } = permit
    const { requester } = permit.manifest
    const { outputs } = this.#context.leaseData
    const offered = this.#offered.get(lease) ?? new Map()
    if (offered.has(stored.index)) return
    const digests = [stored.index, ...stored.chunks.map(({ digest }) => digest)]
    const output = {
      kind: 'checkpoint',
      id: stored.index,
      campaign,
      consent,
      totalBytes: totalBytes(stored.chunks),
    } as const
    stored.retain()
    for (const digest of digests) outputs.add(requester, digest, output)
    offered.set(stored.index, () => {
      for (const digest of digests) outputs.remove(requester, digest, output)
      this.#endUpload(permit, stored.index)
      stored.release('delete')
    })
    this.#offered.set(lease, offered)
  }

  async #report(permit: Permit, protocol: 'progress' | 'handover', report: Report, signal: AbortSignal) {
    // The fuel of a proven task would reveal something about its answer.
    const fuel = requiresZkProof(permit.manifest) ? 0n : report.fuel
    const answer = await this.#send(permit, protocol, { ...report, fuel }, signal)
    const { keep } = decode(answer, progressResponseSchema, PROTOCOL_LIMITS[protocol].maxResponseBytes)
    const previous = this.#uploading.get(report.lease)
    if (previous !== undefined && previous !== keep) this.#endUpload(permit, previous)
    if (keep !== null && this.#offered.has(report.lease)) this.#uploading.set(report.lease, keep)
    else this.#uploading.delete(report.lease)
    return keep
  }

  #endUpload({ campaign, manifest }: Permit, index: Digest): void {
    this.#context.transfers.end(
      { campaign, peer: manifest.requester, direction: 'upload', kind: 'checkpoint' },
      index,
    )
  }

  async #send(permit: Permit, protocol: 'progress' | 'handover', fields: object, signal: AbortSignal) {
    const { mesh, gated, bandwidth } = this.#context
    const { consent, campaign, manifest } = permit
    await bandwidth.take(consent, MESSAGE_BYTES, 'message', { signal, within: REPORT_TIMEOUT })
    gated.check(permit)
    const body = encode({ v: 1, campaign, ...fields })
    const options = { signal, timeout: REPORT_TIMEOUT }
    return await mesh.request(manifest.requester, COMPUTE_PROTOCOL_IDS[protocol], body, options)
  }
}
