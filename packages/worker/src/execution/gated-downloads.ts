import { requiredFeatures } from '@askee/compute-protocol/manifest'
import { partialNameOf } from '@askee/compute-protocol/partial-name'
import { sharedImageOf } from '@askee/compute-protocol/shared-image'
import { reservedOutputBytes } from '@askee/compute-protocol/task-limits'
import {
  AskeeError,
  type BlockProgress,
  type Digest,
  errorCode,
  errorText,
  type GetBlockOptions,
  MIN_RESUMABLE_BLOCK_BYTES,
  type NodeId,
  orUndefined,
} from '@askee/core'
import { MIN_SPOOLED_BYTES } from '@askee/sandbox'
import { LARGE_MODULE_BYTES } from '@askee/wasm'
import { trackDownload } from '../data/track-download.ts'
import { unverifiedMarkOf } from '../data/unverified-blocks.ts'
import type { DiskReservation } from '../limits/storage-quota.ts'
import { WORKER_PAUSED_CODE } from '../protocol/admitted.ts'

import type { ConsentCheckedOperationsComponents, ConsentGuard, Permit } from './consent-guard.ts'

/** Blocks are compressed only up to this bandwidth, in Mbit/s. On faster links compression takes more time than it saves. */
const MAX_COMPRESSED_MBPS = 200
/** The features of campaigns whose downloads are large enough to be compressed. */
const COMPRESSING_FEATURES = ['shared-data', 'large-modules']
/** Another memory size changes a few numbers at the start of a module, and so its length by at most this much. */
const MAX_RESIZE_BYTES = 16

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

export type BlockSize = { readonly byteLength: number }

/** Downloads blocks under a consent, and tracks which requester has supplied each. */
export class ConsentCheckedDownloads {
  readonly #components: ConsentCheckedOperationsComponents
  readonly #guard: ConsentGuard
  /**
   * Downloads in progress of blocks that the requester has not supplied before, keyed by requester and digest. Until such a
   * download succeeds, the requester's tasks may not use a copy that was stored for someone else.
   */
  readonly #unproven = new Map<string, Set<object>>()

  constructor(components: ConsentCheckedOperationsComponents, guard: ConsentGuard) {
    this.#components = components
    this.#guard = guard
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
    this.#guard.check(permit)
    const { blocks, storage, holdings, consents } = this.#components
    const { consent, campaign, manifest } = permit
    const { maxBytes, signal, keep = true, from = manifest.requester } = options
    const key = `${manifest.requester}/${digest}`
    const skipLocal = !this.owns(permit, digest)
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
        ...(digest === manifest.module && { findSimilar: (bytes) => this.#findResized(permit, bytes) }),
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
        void this.#guard.release(reservation)
        reservation = await storage.block(consent, digest, block.byteLength)
      }
      return block
    } finally {
      tracked.end()
      await this.#guard.release(reservation)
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
      await this.#guard.eraseIfEnded(permit)
    }
  }

  /** Returns a block of the consent that is probably the same large module, with another memory size. */
  async #findResized(permit: Permit, bytes: number): Promise<Digest | undefined> {
    const { blocks, holdings } = this.#components
    if (bytes < LARGE_MODULE_BYTES) return undefined
    for (const digest of holdings.of([permit.consent])) {
      const difference = ((await blocks.sizeOf(digest)) ?? 0) - bytes
      if (Math.abs(difference) <= MAX_RESIZE_BYTES && this.owns(permit, digest)) return digest
    }
    return undefined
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
    this.#guard.check(permit)
    return (received) => {
      onArrival?.()
      bandwidth.correct(permit.consent, bytes, received)
    }
  }

  /**
   * Whether a stored block came from this requester or from one of its tasks. Digests are public, so naming a digest
   * must not give a requester access to another requester's data.
   */
  owns({ manifest: { requester } }: Permit, digest: Digest): boolean {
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

  #shouldCompress(permit: Permit): boolean {
    const isLarge = requiredFeatures(permit.manifest).some((name) => COMPRESSING_FEATURES.includes(name))
    return isLarge && this.#guard.check(permit).resources.bandwidthMbpsMax <= MAX_COMPRESSED_MBPS
  }
}
