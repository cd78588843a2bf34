import type { ConsentErrorCode, ConsentGate, ConsentInventory, ConsentLimits } from '@askee/consent'
import { AskeeError, type BlockStore, type Digest, getOrInsert, SerialQueue } from '@askee/core'
import type { Executor } from '@askee/sandbox'
import { unverifiedMarkOf } from '../data/unverified-blocks.ts'

export interface StorageQuotaComponents {
  readonly consents: Pick<ConsentGate, 'limitsOf'>
  readonly holdings: ConsentInventory
  readonly blocks: BlockStore
  readonly executor: Pick<Executor, 'forget' | 'keptBytes' | 'mostKeptBytes'>
}

/** Disk space that is reserved for one write. */
export interface DiskReservation {
  /** Ends the reservation: counts the file's real size and allows evicting the file. Idempotent. Rejects on an I/O error. */
  release(): Promise<void>
}

/** A file to store under a consent: a block, or a module's compiled code. */
interface FileRequest {
  readonly kind: 'block' | 'code'
  readonly token: string
  readonly digest: Digest
  /** Size on disk. */
  readonly bytes: number
}

interface StoredFile {
  readonly kind: FileRequest['kind']
  readonly digest: Digest
  bytes: number
  /** Number of reservations on the file. It may be evicted when there are none. */
  holders: number
  /** Whether the file was found on disk with the size in `bytes`. */
  isOnDisk: boolean
}

/** Tracks one consent's files on disk, and evicts the least recently used first. */
export class StorageQuota {
  readonly #components: StorageQuotaComponents
  /** The id of any token in the consent's renewal chain. */
  readonly token: string
  readonly #files = new Map<string, StoredFile>()
  /** Total size of the consent's files, in bytes. */
  #used = 0
  /** The part of `#used` that is in use, and so cannot be evicted. */
  #pinned = 0
  /** Bytes reserved for pending results. */
  promised = 0
  /** Serializes operations, so that counting, evicting and reserving space is atomic. */
  readonly #queue = new SerialQueue()

  constructor(components: StorageQuotaComponents, token: string) {
    this.#components = components
    this.token = token
  }

  get used(): number {
    return this.#used
  }

  /** Bytes that eviction cannot free. */
  get needed(): number {
    return this.#pinned + this.promised
  }

  /** Whether the file is known to be on disk. */
  keeps(kind: FileRequest['kind'], digest: Digest): boolean {
    return this.#files.get(keyOf(kind, digest))?.isOnDisk ?? false
  }

  /** Measures the files recorded for the consent, and removes the records of missing files. */
  recount(limits: ConsentLimits): Promise<void> {
    return this.#queue.run(async () => {
      const { holdings, executor } = this.#components
      // An executor without a code cache cannot see another executor's compiled code, so it keeps the records.
      const isAllSeen = (executor.mostKeptBytes?.() ?? 0) > 0
      const digests = holdings.of(limits.tokens)
      const marks = new Set(digests.map(unverifiedMarkOf))
      for (const digest of digests.filter((one) => !marks.has(one))) {
        for (const kind of ['block', 'code'] as const) {
          const bytes = await this.#measure(kind, digest)
          if (bytes > 0) this.#setMeasuredSize(this.#fileOf(kind, digest), bytes)
        }
        if (isAllSeen && !this.#isCounted(digest)) this.#dropRecord(limits, digest)
      }
    })
  }

  /** Evicts unreserved files until the consent is within its limit. */
  async trim(limits: ConsentLimits): Promise<void> {
    if (this.#used + this.promised <= limits.storageBytes) return
    await this.#queue.run(() => this.#evict(limits, 0))
  }

  /**
   * Reserves space for a file that is about to be written, and records the file as stored under the consent.
   * @param begin called when this operation's turn in the queue comes, before any space is counted
   * @throws AskeeError `consent/storage`
   */
  reserve(limits: ConsentLimits, wanted: FileRequest, begin?: () => void): Promise<DiskReservation> {
    return this.#queue.run(async () => {
      begin?.()
      const { kind, digest, token } = wanted
      const key = keyOf(kind, digest)
      const known = this.#files.get(key)
      // Blocks are written once, but processes that compile the same module concurrently each write a file.
      const more = kind === 'code' ? wanted.bytes : Math.max(0, wanted.bytes - (known?.bytes ?? 0))
      const newlyPinned = known === undefined || known.holders > 0 ? 0 : known.bytes
      if (this.needed + newlyPinned + more > limits.storageBytes) throw this.#limitError(limits, more)
      const file = this.#fileOf(kind, digest)
      this.#hold(file)
      try {
        if (!(await this.#evict(limits, more))) throw this.#limitError(limits, more)
        this.#components.holdings.note(token, digest)
      } catch (error) {
        await this.#release(limits, file)
        throw error
      }
      this.#setSize(file, file.bytes + more)
      let released: Promise<void> | undefined
      return { release: () => (released ??= this.#queue.run(() => this.#release(limits, file))) }
    })
  }

  /** Deletes a block unless it is reserved. */
  discard(limits: ConsentLimits, digest: Digest): Promise<void> {
    return this.#queue.run(async () => {
      const file = this.#files.get(keyOf('block', digest))
      if (file?.holders === 0 && (await this.#erase(limits, file))) this.#delete(limits, file)
    })
  }

  async settled(): Promise<void> {
    await this.#queue.settled()
  }

  #hold(file: StoredFile): void {
    if (file.holders++ === 0) this.#pinned += file.bytes
    // Move it to the most recently used position.
    const key = keyOf(file.kind, file.digest)
    this.#files.delete(key)
    this.#files.set(key, file)
  }

  async #release(limits: ConsentLimits, file: StoredFile): Promise<void> {
    if (file.holders > 1) {
      file.holders--
      return
    }
    // Release first, so that the file is evictable even if measuring it fails.
    this.#pinned -= file.bytes
    file.holders = 0
    this.#setMeasuredSize(file, await this.#measure(file.kind, file.digest))
    if (file.bytes === 0) this.#delete(limits, file)
  }

  /** Evicts unreserved files until `more` bytes fit. Returns false if they still do not. */
  async #evict(limits: ConsentLimits, more: number): Promise<boolean> {
    const isEnough = (): boolean => this.#used + this.promised + more <= limits.storageBytes
    if (isEnough()) return true
    for (const file of [...this.#files.values()]) {
      if (isEnough()) return true
      if (file.holders === 0 && (await this.#erase(limits, file))) this.#delete(limits, file)
    }
    return isEnough()
  }

  /** Deletes a file unless another consent needs the file. Returns false only if the deletion failed. */
  async #erase(limits: ConsentLimits, { kind, digest }: StoredFile): Promise<boolean> {
    const { blocks, executor, holdings } = this.#components
    if (holdings.isHeldElsewhere(limits.tokens, digest)) return true
    try {
      if (kind === 'block') await blocks.remove(digest)
      else await executor.forget?.(digest)
      return true
    } catch {
      // The file still counts. The caller tries to evict another one.
      return false
    }
  }

  #delete(limits: ConsentLimits, file: StoredFile): void {
    this.#setSize(file, 0)
    this.#files.delete(keyOf(file.kind, file.digest))
    if (!this.#isCounted(file.digest)) this.#dropRecord(limits, file.digest)
  }

  /** Removes the record of a file that is not on disk. */
  #dropRecord(limits: ConsentLimits, digest: Digest): void {
    try {
      this.#components.holdings.drop(limits.tokens, digest)
    } catch {
      // This can fail on a full disk. A stale record is harmless, and the recount at the next start retries.
    }
  }

  /** Whether a block or compiled code with this digest is counted against the quota. */
  #isCounted(digest: Digest): boolean {
    return this.#files.has(keyOf('block', digest)) || this.#files.has(keyOf('code', digest))
  }

  #fileOf(kind: FileRequest['kind'], digest: Digest): StoredFile {
    const key = keyOf(kind, digest)
    return getOrInsert(this.#files, key, () => ({ kind, digest, bytes: 0, holders: 0, isOnDisk: false }))
  }

  #setMeasuredSize(file: StoredFile, bytes: number): void {
    this.#setSize(file, bytes)
    file.isOnDisk = bytes > 0
  }

  #setSize(file: StoredFile, bytes: number): void {
    this.#used += bytes - file.bytes
    if (file.holders > 0) this.#pinned += bytes - file.bytes
    file.bytes = bytes
  }

  async #measure(kind: FileRequest['kind'], digest: Digest): Promise<number> {
    const { blocks, executor } = this.#components
    if (kind === 'code') return (await executor.keptBytes?.(digest)) ?? 0
    const bytes = (await blocks.sizeOf(digest)) ?? blocks.partialSizeOf?.(digest)
    return bytes === undefined ? 0 : blocks.diskBytes(bytes)
  }

  #limitError({ consent, storageBytes }: ConsentLimits, more: number): Error {
    const details = { used: this.#used, needed: this.needed, allowed: storageBytes, more }
    return new AskeeError<ConsentErrorCode>(
      'consent/storage',
      `${more} more bytes on disk do not fit into consent ${consent}: it allows ${storageBytes}, and its tasks need ${this.needed} now. Wait until they are done, or grant more.`,
      details,
    )
  }
}

function keyOf(kind: FileRequest['kind'], digest: Digest): string {
  return `${kind}/${digest}`
}
