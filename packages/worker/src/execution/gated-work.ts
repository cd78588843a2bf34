import { channel } from 'node:diagnostics_channel'
import { enginePolicyOf, type Manifest, requiredFeatures } from '@askee/compute-protocol/manifest'
import { partialNameOf } from '@askee/compute-protocol/partial-name'
import { sharedImageOf } from '@askee/compute-protocol/shared-image'
import { getRequiredConsentLimits, reservedOutputBytes } from '@askee/compute-protocol/task-limits'
import { digestOfOutput, storeAndPinOutput, type TaskOutput } from '@askee/compute-protocol/task-output'
import type { TransferTracker } from '@askee/compute-protocol/transfers'
import type { ConsentPermissions, WorkRequest } from '@askee/consent'
import {
  AskeeError,
  type BlockProgress,
  type CampaignId,
  type Digest,
  errorCode,
  errorText,
  type GetBlockOptions,
  type LeaseId,
  MIN_RESUMABLE_BLOCK_BYTES,
  type Milliseconds,
  type NodeId,
  orUndefined,
} from '@askee/core'
import { HOUR, MIB } from '@askee/core/units'
import type { ProofClaim } from '@askee/proofs'
import {
  type ExecutionRequest,
  MIN_PROCESS_BYTES,
  MIN_SPOOLED_BYTES,
  type RunningTaskHandle,
} from '@askee/sandbox'
import type { WorkerComponents } from '../components.ts'
import type { PartialFileSweeper } from '../data/partial-files.ts'
import { trackDownload } from '../data/track-download.ts'
import { unverifiedMarkOf } from '../data/unverified-blocks.ts'
import type { ConsentBandwidthLimiter } from '../limits/consent-bandwidth.ts'
import type { StorageQuotaManager } from '../limits/consent-storage.ts'
import type { DiskReservation } from '../limits/storage-quota.ts'
import { taskCpuPercent } from '../limits/task-cpu-percent.ts'
import { WORKER_PAUSED_CODE } from '../protocol/admitted.ts'

/** Blocks are compressed only up to this bandwidth, in Mbit/s. On faster links compression takes more time than it saves. */
const MAX_COMPRESSED_MBPS = 200
/** Protocol features that imply that a node can serve compressed blocks. */
const COMPRESSING_FEATURES = ['shared-data', 'large-modules']
/** A diagnostics channel for task starts and ends. It has no subscribers in production. */
const runs = channel('askee:consent')

export interface ConsentCheckedOperationsComponents
  extends Pick<
    WorkerComponents,
    | 'mesh'
    | 'blocks'
    | 'executor'
    | 'prover'
    | 'consents'
    | 'holdings'
    | 'uses'
    | 'logger'
    | 'mayFollow'
    | 'admitDownload'
  > {
  readonly storage: StorageQuotaManager
  readonly bandwidth: ConsentBandwidthLimiter
  readonly transfers?: TransferTracker
  readonly partialFiles?: Pick<PartialFileSweeper, 'add'>
  readonly isPaused?: () => boolean
  readonly requesterReputation: (requester: NodeId) => number
  /** Number of concurrent tasks, and number of CPUs of this machine. */
  readonly slots: number
  readonly processors: number
  /** This machine's memory limit for one task. Default: the consent's limit. */
  readonly memoryBytes?: number
}

/** The campaign that an operation is for, and the consent that authorizes it. */
export interface Permit {
  readonly consent: string
  readonly campaign: CampaignId
  readonly manifest: Manifest
  /** Delays a request for a piece from the requester. The function that it returns is called when the piece has arrived. */
  readonly throttle?: (signal: AbortSignal) => Promise<() => void>
}

export interface FetchOptions {
  readonly maxBytes: number
  readonly signal: AbortSignal
  /** Whether the block is stored. Default: true. */
  readonly keep?: boolean
  /** The peer to download from. Default: the requester. */
  readonly from?: NodeId
  /** Replaces the default, which shows the block as the download of a program or an input. */
  onProgress?(progress: BlockProgress): void
}

type BlockSize = { readonly byteLength: number }

/** Builds the query that checks a campaign's tasks against a consent. */
export function toWorkRequest(manifest: Manifest, reputation: (requester: NodeId) => number): WorkRequest {
  const { requester, kind, purpose } = manifest
  const limits = getRequiredConsentLimits(manifest)
  return { requester, kind, purpose, ...limits, requesterReputation: reputation(requester) }
}

/**
 * The worker's only way to run, fetch or store anything. Each method checks the consent first, and again after
 * any wait (CON-1). test/meta/consent-gate.test.ts checks that no other worker code bypasses it.
 */
export class ConsentCheckedOperations {
  readonly #components: ConsentCheckedOperationsComponents
  /**
   * Downloads in progress of blocks that the requester has not supplied before, keyed by requester and digest. Until such a
   * download succeeds, the requester's tasks may not use a copy that was stored for someone else.
   */
  readonly #unproven = new Map<string, Set<object>>()

  constructor(components: ConsentCheckedOperationsComponents) {
    this.#components = components
  }

  /** Checks that the consent allows the campaign, and returns its permissions. @throws AskeeError `consent/*` */
  check({ consent, manifest }: Permit): ConsentPermissions {
    const { consents, requesterReputation } = this.#components
    return consents.check(consent, toWorkRequest(manifest, requesterReputation))
  }

  /** One task's limits: the lowest of the campaign's, the consent's and the machine's. @throws AskeeError `consent/*` */
  limitsOf(permit: Permit): { readonly cpuTime: Milliseconds; readonly processBytes: number } {
    const { resources, tasks } = this.check(permit)
    const { memoryBytes = Number.POSITIVE_INFINITY } = this.#components
    const memory = Math.min(resources.ramMbMax * MIB, memoryBytes)
    return {
      cpuTime: Math.min(permit.manifest.resources.wallTime, Math.ceil(tasks.maxDurationHours * HOUR)),
      // The engine counts as part of the task.
      processBytes: Math.max(MIN_PROCESS_BYTES, Math.floor(memory)),
    }
  }

  /** Returns a block of the campaign from the local store, or downloads it. An interrupted download continues at the next call. */
  async fetch(permit: Permit, digest: Digest, options: FetchOptions): Promise<Uint8Array> {
    return this.#fetch(permit, digest, options, (checked) => this.#components.mesh.getBlock(digest, checked))
  }

  /** Like `fetch`, but leaves a large block on disk and returns only its size, if the executor can read inputs from there. */
  async download(
    permit: Permit,
    digest: Digest,
    options: Omit<FetchOptions, 'keep'>,
  ): Promise<Uint8Array | BlockSize> {
    const { mesh, blocks, executor } = this.#components
    return this.#fetch(permit, digest, options, async (checked) => {
      if (!executor.acceptsSpooledInput || options.maxBytes < MIN_SPOOLED_BYTES)
        return mesh.getBlock(digest, checked)
      let byteLength = checked.skipLocal ? 0 : ((await blocks.sizeOf(digest)) ?? 0)
      let isAdmitted = false
      const admit = async (bytes: number): Promise<void> => {
        isAdmitted = true
        byteLength = bytes
        await checked.admit?.(bytes)
      }
      try {
        // An assignment states no sizes. Most blocks are small, and a large one costs only one more round trip.
        if (byteLength < MIN_SPOOLED_BYTES)
          return await mesh.getBlock(digest, { ...checked, admit, maxBytes: MIN_SPOOLED_BYTES - 1 })
      } catch (error) {
        // A provider that changes the size midway must not store a large block in the space reserved for a small one.
        if (isAdmitted || errorCode(error) !== 'mesh/too-large') throw error
      }
      const isUsable = byteLength >= MIN_SPOOLED_BYTES && byteLength <= options.maxBytes
      // An empty read deletes a damaged block.
      if (isUsable && (await blocks.readRange(digest, 0, 0))) await admit(byteLength)
      else await mesh.downloadBlock(digest, { ...checked, admit, into: blocks })
      return { byteLength }
    })
  }

  async #fetch<Block extends BlockSize>(
    permit: Permit,
    digest: Digest,
    options: FetchOptions,
    transfer: (checked: GetBlockOptions) => Promise<Block>,
  ): Promise<Block> {
    this.check(permit)
    const { blocks, storage, holdings, consents } = this.#components
    const { consent, campaign, manifest } = permit
    const { maxBytes, signal, keep = true, from = manifest.requester } = options
    const key = `${manifest.requester}/${digest}`
    const skipLocal = !this.#owns(permit, digest)
    const downloads = this.#unproven.get(key) ?? new Set()
    const download = {}
    if (skipLocal) this.#unproven.set(key, downloads.add(download))
    // Each requester has its own partial file, or it could gain another's block by sending only the end.
    const partial = partialNameOf(key)
    const tracked = trackDownload(
      this.#components,
      permit,
      digest === manifest.module ? 'program' : 'input',
      digest,
    )
    const { onProgress = tracked.onProgress } = options
    let reservation: DiskReservation | undefined
    let isPartial = false
    const mark = unverifiedMarkOf(digest)
    try {
      const block = await transfer({
        skipLocal,
        providers: [from],
        maxBytes,
        signal,
        keep,
        partial,
        onProgress(progress) {
          onProgress(progress)
          // The record must precede the block, so that the block is erased with the consent.
          if (isPartial && progress.bytes === progress.totalBytes) holdings.note(consent, digest)
        },
        ...(this.#shouldCompress(permit) && { compressed: true }),
        admit: async (bytes) => {
          const sharedBytes = sharedImageOf(manifest)?.bytes ?? 0
          this.#components.admitDownload?.({ bytes, isModule: digest === manifest.module, sharedBytes })
          if (!keep || reservation !== undefined) return
          if (this.#unproven.has(key)) holdings.note(consent, mark)
          isPartial = bytes >= MIN_RESUMABLE_BLOCK_BYTES && (skipLocal || !(await blocks.has(digest)))
          reservation = await storage.fetched(
            consent,
            isPartial ? partial : digest,
            bytes,
            reservedOutputBytes(manifest),
          )
        },
        pace: (bytes, until = signal) => this.#pace(permit, from, bytes, until),
      })
      this.#unproven.delete(key)
      if (skipLocal) this.#unmark(consent, digest)
      if (isPartial) {
        // Both are queued together, so that the partial file's space passes to the block.
        void this.#release(reservation)
        reservation = await storage.block(consent, digest, block.byteLength)
      }
      return block
    } finally {
      tracked.end()
      await this.#release(reservation)
      if (this.#unproven.get(key) === downloads) {
        // The download failed. Its record must not remain, because the block may be stored for another requester.
        await storage.discard(consent, digest).catch(() => undefined)
        if (isPartial && this.#unproven.has(key)) holdings.drop([consent], digest)
        downloads.delete(download)
        if (downloads.size === 0 && this.#unproven.get(key) === downloads) {
          this.#unproven.delete(key)
          if (!holdings.holdersOf(digest).includes(consent)) this.#unmark(consent, digest)
        }
      }
      // An erasure skips a file that is being written.
      if (isPartial && consents.hasEnded(consent)) await blocks.remove(partial)
      const { requester, deadline } = manifest
      if (isPartial) this.#components.partialFiles?.add(partial, { consent, requester, campaign, deadline })
      await this.#eraseIfEnded(permit)
    }
  }

  async #pace(
    permit: Permit,
    from: NodeId,
    bytes: number,
    signal: AbortSignal,
  ): Promise<(received: number) => void> {
    const { bandwidth, isPaused } = this.#components
    await bandwidth.takePiece(permit.consent, bytes, { signal }).catch((error: unknown) => {
      // A task that may only finish would wait for its data until the rules change, so it is handed back.
      if (errorCode(error) !== 'mesh/paused' || !isPaused?.()) throw error
      throw new AskeeError(WORKER_PAUSED_CODE, errorText(error))
    })
    const onArrival =
      permit.throttle && from === permit.manifest.requester ? await permit.throttle(signal) : undefined
    // The consent may have ended during the wait.
    this.check(permit)
    return (received) => {
      onArrival?.()
      bandwidth.correct(permit.consent, bytes, received)
    }
  }

  /**
   * Pins a block of the campaign and counts the block against the consent's disk limit. Returns a function that undoes both.
   * @param source where to fetch the block if it is not stored; without a source, the call returns undefined for a missing block
   * @throws AskeeError `consent/*`, `mesh/*`, `blocks/full`
   */
  async pin(
    permit: Permit,
    digest: Digest,
    bytes: number,
    source?: Omit<FetchOptions, 'maxBytes' | 'keep'>,
  ): Promise<(() => void) | undefined> {
    this.check(permit)
    const { blocks, storage, consents } = this.#components
    if (!((await blocks.has(digest)) && this.#owns(permit, digest))) {
      if (source === undefined) return undefined
      await this.fetch(permit, digest, { ...source, maxBytes: bytes })
    }
    const reservation = await storage.block(permit.consent, digest, bytes)
    let unpin = (): void => {}
    const release = (): void => {
      unpin()
      void this.#release(reservation)
    }
    try {
      if (!consents.hasEnded(permit.consent)) unpin = blocks.pin(digest)
      await this.#eraseIfEnded(permit)
      if (await blocks.has(digest)) return release
      // This throws if the disk is the cause.
      await blocks.makeDiskSpace?.(blocks.diskBytes(bytes))
      throw new AskeeError('blocks/full', 'the shared data does not fit on the disk, or within --storage-gb')
    } catch (error) {
      release()
      throw error
    }
  }

  /**
   * Whether a stored block came from this requester or from one of its tasks. Digests are public, so naming a digest
   * must not give a requester access to another requester's data.
   */
  #owns({ manifest: { requester } }: Permit, digest: Digest): boolean {
    const { holdings, consents } = this.#components
    if (this.#unproven.has(`${requester}/${digest}`)) return false
    const unverified = holdings.holdersOf(unverifiedMarkOf(digest))
    return holdings
      .holdersOf(digest)
      .some((token) => !unverified.includes(token) && consents.limitsOf(token)?.requester === requester)
  }

  #unmark(consent: string, digest: Digest): void {
    // On a full disk the mark stays, which costs another download.
    orUndefined(() => this.#components.holdings.drop([consent], unverifiedMarkOf(digest)))
  }

  /** Reads a byte range of a pinned block. Returns undefined if the block is damaged. */
  async keptRange(
    permit: Permit,
    digest: Digest,
    offset: number,
    length: number,
  ): Promise<Uint8Array | undefined> {
    this.check(permit)
    return this.#components.blocks.readRange(digest, offset, length)
  }

  /**
   * Stores and pins a result or a checkpoint. Returns a function that unpins it.
   * @param lease for a result, the lease that reserved space for it; null for a checkpoint
   * @throws AskeeError `consent/storage`, `blocks/full`
   */
  async keep(
    permit: Permit,
    lease: LeaseId | null,
    bytes: TaskOutput,
    digest = digestOfOutput(bytes),
  ): Promise<() => void> {
    const { blocks, storage, consents } = this.#components
    this.check(permit)
    const reservation = await storage.block(permit.consent, digest, bytes.byteLength, lease ?? undefined)
    let unpin = (): void => {}
    const release = (): void => {
      unpin()
      void this.#release(reservation)
    }
    try {
      // Stored without announcing it: the digest would leak the result before the reveal.
      // A closure over `bytes` would share its scope with `release`, and keep them in memory until the block is unpinned.
      unpin = await storeAndPinOutput(blocks, bytes, digest)
    } catch (error) {
      release()
      throw error
    }
    if (consents.hasEnded(permit.consent)) release()
    await this.#eraseIfEnded(permit)
    return release
  }

  /** Deletes a block that `keep` stored, unless something still holds it. */
  discard(consent: string, digest: Digest): void {
    this.#components.storage.discard(consent, digest).catch((error: unknown) => {
      this.#components.logger.warn({ error: errorText(error) }, 'an old checkpoint could not be deleted')
    })
  }

  /** Reads a block that `keep` stored, if it still exists. */
  async kept(permit: Permit, digest: Digest): Promise<Uint8Array | undefined> {
    this.check(permit)
    return this.#components.blocks.get(digest)
  }

  /** Runs one task. `module` is the instrumented module's digest, under which compiled code is cached; null disables caching. */
  async run(
    permit: Permit,
    module: Digest | null,
    request: ExecutionRequest,
    signal?: AbortSignal,
  ): Promise<RunningTaskHandle> {
    const { executor, storage, uses, slots, processors } = this.#components
    const { resources } = this.check(permit)
    const reservation = module === null ? undefined : await storage.compiled(permit.consent, module)
    try {
      // The consent may have ended, or a pause begun, while files were being evicted.
      this.check(permit)
      signal?.throwIfAborted()
      uses.used(permit.consent, { campaign: permit.campaign, purpose: permit.manifest.purpose })
      const cpuPercent = taskCpuPercent(resources.cpuPercentMax, slots, processors)
      const { processBytes } = this.limitsOf(permit)
      const limits = { ...request.limits, cpuPercent, processBytes }
      const compiled = reservation === undefined ? 'not-kept' : 'kept'
      // Its vote counts for the engine that this node offered.
      const engine = enginePolicyOf(permit.manifest) === 'diverse' ? { engine: 'described' as const } : {}
      const { mayFollow, requesterReputation } = this.#components
      const { memoryBytes } = permit.manifest.resources
      const isIsolated =
        mayFollow?.({ ...toWorkRequest(permit.manifest, requesterReputation), memoryBytes }) === false
      const series = isIsolated ? {} : { series: permit.consent }
      const consent = this.#components.consents.limitsOf(permit.consent)?.consent
      // Only the identity is published, so that the checkpoint in the request can be freed while the task runs.
      const run = {}
      runs.publish({ consent, act: 'begun', request: run })
      const execution = await executor.execute({ ...request, ...engine, limits, compiled, ...series })
      void execution.outcome.then(({ kind }) => runs.publish({ consent, act: kind, request: run }))
      const over = () => this.#release(reservation)
      void execution.outcome.then(over, over)
      return execution
    } catch (error) {
      await this.#release(reservation)
      throw error
    }
  }

  /**
   * Generates a zero-knowledge proof of a task's answer, within the task's resource limits.
   * @param wallTime the time that the task has left
   * @param follow supervises the prover's process until it exits
   */
  async prove(
    permit: Permit,
    claim: ProofClaim,
    answer: Uint8Array,
    wallTime: Milliseconds,
    follow: (execution: RunningTaskHandle) => Promise<Uint8Array>,
  ): Promise<Uint8Array> {
    const { prover, slots, processors } = this.#components
    const { resources } = this.check(permit)
    if (prover === undefined) throw new AskeeError('proofs/unavailable', 'this node has no prover')
    const cpuPercent = taskCpuPercent(resources.cpuPercentMax, slots, processors)
    const limits = { wallTime, cpuPercent, processBytes: resources.ramMbMax * MIB }
    return prover.generateZKProof(claim, answer, limits, follow)
  }

  /** Stops the idle processes that are kept for reuse under a consent. */
  ended(consent: string): void {
    this.#components.executor.endSeries?.(consent)
  }

  #shouldCompress(permit: Permit): boolean {
    const isSupported = requiredFeatures(permit.manifest).some((name) => COMPRESSING_FEATURES.includes(name))
    return isSupported && this.check(permit).resources.bandwidthMbpsMax <= MAX_COMPRESSED_MBPS
  }

  /** Releases a disk reservation. Never rejects: an I/O error must not lose finished work or crash the agent. */
  async #release(reservation: DiskReservation | undefined): Promise<void> {
    try {
      await reservation?.release()
    } catch (error) {
      this.#components.logger.warn({ error: errorText(error) }, 'disk usage could not be counted')
    }
  }

  /** Throws if the consent has ended, after erasing any data that a write in progress stored under it. */
  async #eraseIfEnded({ consent }: Permit): Promise<void> {
    const { blocks, holdings, executor, consents } = this.#components
    if (!consents.hasEnded(consent)) return
    await holdings.erase([consent], blocks, async (digest) => executor.forget?.(digest))
    throw new AskeeError('consent/revoked', 'the consent ended meanwhile')
  }
}
