import { MAX_EMBEDDED_OUTPUT_BYTES } from '@askee/compute-protocol/names'
import { IMAGE_CHUNK_BYTES, sizeOfChunkList } from '@askee/compute-protocol/shared-image'
import type { ConsentErrorCode, ConsentLimits } from '@askee/consent'
import { AskeeError, type Digest, type LeaseId } from '@askee/core'
import type { ConsentStorageUsage } from '../api.ts'
import { discardUnverifiedBlocks } from '../data/unverified-blocks.ts'
import { type DiskReservation, StorageQuota, type StorageQuotaComponents } from './storage-quota.ts'

/**
 * Enforces each consent's disk limit (CON-2). It counts modules, shared data, inputs, results, compiled code and space reserved for
 * pending results. Data that two consents share counts for both. Space is reserved before every write, by evicting the
 * least recently used data that no task needs.
 */
export class StorageQuotaManager {
  readonly #components: StorageQuotaComponents
  readonly #quotas = new Map<string, StorageQuota>()
  readonly #promised = new Map<LeaseId, { readonly quota: StorageQuota; readonly bytes: number }>()

  constructor(components: StorageQuotaComponents) {
    this.#components = components
  }

  /** Measures the files left from before a restart, without reading them, and evicts any that exceed a limit. */
  async start(): Promise<void> {
    const { holdings, consents } = this.#components
    this.#quotas.clear()
    this.#promised.clear()
    for (const token of holdings.tokens()) {
      const limits = consents.limitsOf(token)
      // Data of an unknown consent is erased elsewhere.
      if (limits === undefined || this.#quotas.has(limits.consent)) continue
      await discardUnverifiedBlocks(this.#components, limits)
      await this.#quotaOf(limits).recount(limits)
    }
    await this.trim()
  }

  /** Evicts data that exceeds a lowered limit, unless a task needs it. */
  async trim(): Promise<void> {
    for (const quota of this.#quotas.values()) {
      const limits = this.#components.consents.limitsOf(quota.token)
      if (limits !== undefined) await quota.trim(limits)
    }
  }

  /** Disk space for one result of this size. Zero for results that are small enough to stay in memory. */
  resultBytes(outputBytes: number): number {
    return outputBytes > MAX_EMBEDDED_OUTPUT_BYTES ? this.#components.blocks.diskBytes(outputBytes) : 0
  }

  /** The minimum disk space that a campaign needs: one result and the smallest module. */
  minimumBytes(outputBytes: number): number {
    return this.resultBytes(outputBytes) + this.#components.blocks.diskBytes(1)
  }

  /** Whether a result and shared data of these sizes could ever fit the consent's disk limit. True for an unknown consent. */
  couldHold(token: string, outputBytes: number, sharedBytes = 0): boolean {
    const { consents, blocks } = this.#components
    const limits = consents.limitsOf(token)
    const shared =
      (sharedBytes / IMAGE_CHUNK_BYTES) * blocks.diskBytes(IMAGE_CHUNK_BYTES) +
      sizeOfChunkList({ bytes: sharedBytes })
    return limits === undefined || limits.storageBytes >= this.minimumBytes(outputBytes) + shared
  }

  /** Bytes available for new work, including space that eviction would free. */
  room(token: string): number {
    const limits = this.#components.consents.limitsOf(token)
    return limits === undefined ? 0 : limits.storageBytes - this.#quotaOf(limits).needed
  }

  /** Reserves space for a lease's result until the result is stored or `withdraw` is called. */
  promise(lease: LeaseId, token: string, bytes: number): void {
    if (bytes === 0 || this.#promised.has(lease)) return
    const quota = this.#quotaOf(this.#limitsOf(token))
    quota.promised += bytes
    this.#promised.set(lease, { quota, bytes })
  }

  withdraw(lease: LeaseId): void {
    const promise = this.#promised.get(lease)
    if (promise === undefined) return
    promise.quota.promised -= promise.bytes
    this.#promised.delete(lease)
  }

  /**
   * Reserves space for a block before the block is written.
   * @param bytes the size of the block's content
   * @param promised if the block is a result, its lease; the space already reserved for that result is then used
   * @throws AskeeError `consent/storage`, `consent/unknown`
   */
  async block(token: string, digest: Digest, bytes: number, promised?: LeaseId): Promise<DiskReservation> {
    const limits = this.#limitsOf(token)
    const quota = this.#quotaOf(limits)
    const needed = this.#components.blocks.diskBytes(bytes)
    const reservation = await quota.reserve(limits, { kind: 'block', token, digest, bytes: needed }, () => {
      if (promised !== undefined) this.withdraw(promised)
    })
    return quota.keeps('block', digest) ? reservation : this.#recorded(reservation)
  }

  /**
   * Reserves space for a module or an input before it is written.
   * @param bytes the size of its content
   * @param outputBytes the campaign's maximum result size; the block and one such result must fit together
   * @throws AskeeError `consent/storage`, `consent/storage-never` if it can never fit, `consent/unknown`
   */
  async fetched(token: string, digest: Digest, bytes: number, outputBytes: number): Promise<DiskReservation> {
    const { consent, storageBytes } = this.#limitsOf(token)
    const needed = this.#components.blocks.diskBytes(bytes) + this.resultBytes(outputBytes)
    if (needed <= storageBytes) return this.block(token, digest, bytes)
    throw new AskeeError<ConsentErrorCode>(
      'consent/storage-never',
      `a block of ${bytes} bytes and a result of the job need ${needed} bytes on disk, and consent ${consent} allows ${storageBytes}. Grant more, or wait for smaller tasks.`,
      { needed, allowed: storageBytes },
    )
  }

  /** Reserves space for an instrumented module's compiled code. Returns undefined if there is no space to cache it. */
  async compiled(token: string, module: Digest): Promise<DiskReservation | undefined> {
    const { executor, blocks } = this.#components
    const maxBytes = executor.mostKeptBytes?.() ?? 0
    if (maxBytes === 0) return undefined
    const limits = this.#limitsOf(token)
    const quota = this.#quotaOf(limits)
    // Cached code needs no more space, because compilation is deterministic.
    const bytes = quota.keeps('code', module) ? 0 : maxBytes
    try {
      if (bytes > 0) await blocks.makeDiskSpace?.(bytes)
      const reservation = await quota.reserve(limits, { kind: 'code', token, digest: module, bytes })
      return bytes === 0 ? reservation : await this.#recorded(reservation)
    } catch {
      return undefined
    }
  }

  /** Deletes a block that is stored under the consent, unless the block is still reserved. */
  async discard(token: string, digest: Digest): Promise<void> {
    const limits = this.#components.consents.limitsOf(token)
    if (limits !== undefined) await this.#quotas.get(limits.consent)?.discard(limits, digest)
  }

  /** Resolves when all pending writes and deletions are counted. */
  async settled(): Promise<void> {
    await Promise.all([...this.#quotas.values()].map((quota) => quota.settled()))
  }

  /** A consent's disk use and limit, or undefined for an unknown consent. */
  async use(token: string): Promise<ConsentStorageUsage | undefined> {
    const limits = this.#components.consents.limitsOf(token)
    if (limits === undefined) return undefined
    let quota = this.#quotas.get(limits.consent)
    if (quota === undefined) {
      // The consent may have ended: count whatever its erasure left.
      quota = new StorageQuota(this.#components, token)
      await quota.recount(limits)
    }
    return { used: quota.used, allowed: limits.storageBytes }
  }

  /** Stops tracking ended consents. Their data is erased elsewhere. */
  forget(tokens: readonly string[]): void {
    for (const token of tokens) {
      const limits = this.#components.consents.limitsOf(token)
      if (limits !== undefined) this.#quotas.delete(limits.consent)
    }
  }

  /** Waits until a new file's record is on disk, so that the file is erased with its consent even after a power cut. */
  async #recorded(reservation: DiskReservation): Promise<DiskReservation> {
    try {
      await this.#components.holdings.synced?.()
      return reservation
    } catch (error) {
      await reservation.release()
      throw error
    }
  }

  #limitsOf(token: string): ConsentLimits {
    const limits = this.#components.consents.limitsOf(token)
    if (limits === undefined)
      throw new AskeeError<ConsentErrorCode>('consent/unknown', `no consent ${token} is held here`)
    return limits
  }

  #quotaOf({ consent, tokens }: ConsentLimits): StorageQuota {
    let quota = this.#quotas.get(consent)
    if (quota === undefined) {
      // The first token identifies a consent across renewals.
      quota = new StorageQuota(this.#components, tokens.at(-1) ?? consent)
      this.#quotas.set(consent, quota)
    }
    return quota
  }
}
