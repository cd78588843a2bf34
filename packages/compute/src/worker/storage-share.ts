import type { ConsentErrorCode, ConsentLimits } from '@askee/consent'
import { AskeeError, type Digest } from '@askee/core'
import type { ConsentStorageComponents, Reservation } from './consent-storage.ts'

/** A file to store under a consent: a block, or a module's compiled code. */
interface Wanted {
  readonly kind: 'block' | 'code'
  readonly token: string
  readonly digest: Digest
  /** Size on disk. */
  readonly bytes: number
}

interface Piece {
  readonly kind: Wanted['kind']
  readonly digest: Digest
  bytes: number
  /** Number of reservations on the file. It may be evicted when there are none. */
  holders: number
  /** Whether the file was found on disk with the size in `bytes`. */
  isKept: boolean
}

/** Tracks one consent's files on disk, and evicts the least recently used first. */
export class StorageShare {
  readonly #components: ConsentStorageComponents
  /** Any token of the consent. */
  readonly token: string
  readonly #pieces = new Map<string, Piece>()
  /** Total size of all files, and of the reserved ones. */
  #used = 0
  #held = 0
  /** Bytes reserved for pending results. */
  promised = 0
  #lastTurn: Promise<unknown> = Promise.resolve()

  constructor(components: ConsentStorageComponents, token: string) {
    this.#components = components
    this.token = token
  }

  get used(): number {
    return this.#used
  }

  /** Bytes that eviction cannot free. */
  get needed(): number {
    return this.#held + this.promised
  }

  /** Whether the file is known to be on disk. */
  keeps(kind: Wanted['kind'], digest: Digest): boolean {
    return this.#pieces.get(keyOf(kind, digest))?.isKept ?? false
  }

  /** Measures the files recorded for the consent, and removes the records of missing files. */
  recount(limits: ConsentLimits): Promise<void> {
    return this.#inTurn(async () => {
      const { holdings, executor } = this.#components
      // An executor without a code cache cannot see another executor's compiled code, so it keeps the records.
      const isAllSeen = (executor.mostKeptBytes?.() ?? 0) > 0
      for (const digest of holdings.of(limits.tokens)) {
        for (const kind of ['block', 'code'] as const) {
          const bytes = await this.#measure(kind, digest)
          if (bytes > 0) this.#seen(this.#pieceOf(kind, digest), bytes)
        }
        if (isAllSeen && !this.#isCounted(digest)) this.#takeBack(limits, digest)
      }
    })
  }

  /** Evicts unreserved files until the consent is within its limit. */
  async trim(limits: ConsentLimits): Promise<void> {
    if (this.#used + this.promised <= limits.storageBytes) return
    await this.#inTurn(() => this.#makeRoom(limits, 0))
  }

  /**
   * Reserves space for a file and records it, before it is written.
   * @param begin called under the lock, before anything is counted
   * @throws AskeeError `consent/storage`
   */
  reserve(limits: ConsentLimits, wanted: Wanted, begin: () => void): Promise<Reservation> {
    return this.#inTurn(async () => {
      begin()
      const { kind, digest, token } = wanted
      const key = keyOf(kind, digest)
      const known = this.#pieces.get(key)
      // Blocks are written once, but processes that compile the same module concurrently each write a file.
      const more = kind === 'code' ? wanted.bytes : Math.max(0, wanted.bytes - (known?.bytes ?? 0))
      const held = known === undefined || known.holders > 0 ? 0 : known.bytes
      if (this.needed + held + more > limits.storageBytes) throw this.#full(limits, more)
      const piece = this.#pieceOf(kind, digest)
      this.#hold(piece)
      try {
        if (!(await this.#makeRoom(limits, more))) throw this.#full(limits, more)
        this.#components.holdings.note(token, digest)
      } catch (error) {
        await this.#release(limits, piece)
        throw error
      }
      this.#change(piece, piece.bytes + more)
      return this.#holdOn(limits, piece)
    })
  }

  /** Deletes a block unless it is reserved. */
  discard(limits: ConsentLimits, digest: Digest): Promise<void> {
    return this.#inTurn(async () => {
      const piece = this.#pieces.get(keyOf('block', digest))
      if (piece?.holders === 0 && (await this.#erase(limits, piece))) this.#delete(limits, piece)
    })
  }

  async settled(): Promise<void> {
    await this.#lastTurn
  }

  #holdOn(limits: ConsentLimits, piece: Piece): Reservation {
    let settled: Promise<void> | undefined
    return {
      release: () => {
        settled ??= this.#inTurn(() => this.#release(limits, piece))
        return settled
      },
    }
  }

  #hold(piece: Piece): void {
    if (piece.holders++ === 0) this.#held += piece.bytes
    // Move it to the most recently used position.
    const key = keyOf(piece.kind, piece.digest)
    this.#pieces.delete(key)
    this.#pieces.set(key, piece)
  }

  async #release(limits: ConsentLimits, piece: Piece): Promise<void> {
    if (piece.holders > 1) {
      piece.holders--
      return
    }
    // Release first, so that the file is evictable even if measuring it fails.
    this.#held -= piece.bytes
    piece.holders = 0
    this.#seen(piece, await this.#measure(piece.kind, piece.digest))
    if (piece.bytes === 0) this.#delete(limits, piece)
  }

  /** Evicts unreserved files until `more` bytes fit. Returns false if they still do not. */
  async #makeRoom(limits: ConsentLimits, more: number): Promise<boolean> {
    const isEnough = (): boolean => this.#used + this.promised + more <= limits.storageBytes
    for (const piece of [...this.#pieces.values()]) {
      if (isEnough()) return true
      if (piece.holders === 0 && (await this.#erase(limits, piece))) this.#delete(limits, piece)
    }
    return isEnough()
  }

  /** Deletes a file unless another consent needs it. Returns whether it no longer counts for this consent. */
  async #erase(limits: ConsentLimits, { kind, digest }: Piece): Promise<boolean> {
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

  #delete(limits: ConsentLimits, piece: Piece): void {
    this.#change(piece, 0)
    this.#pieces.delete(keyOf(piece.kind, piece.digest))
    if (!this.#isCounted(piece.digest)) this.#takeBack(limits, piece.digest)
  }

  /** Removes the record of a file that is not on disk. */
  #takeBack(limits: ConsentLimits, digest: Digest): void {
    try {
      this.#components.holdings.drop(limits.tokens, digest)
    } catch {
      // This can fail on a full disk. A stale record is harmless, and the recount at the next start retries.
    }
  }

  /** One digest may name both a block and the compiled code of that block. */
  #isCounted(digest: Digest): boolean {
    return this.#pieces.has(keyOf('block', digest)) || this.#pieces.has(keyOf('code', digest))
  }

  #pieceOf(kind: Wanted['kind'], digest: Digest): Piece {
    const key = keyOf(kind, digest)
    const piece = this.#pieces.get(key) ?? { kind, digest, bytes: 0, holders: 0, isKept: false }
    this.#pieces.set(key, piece)
    return piece
  }

  #seen(piece: Piece, bytes: number): void {
    this.#change(piece, bytes)
    piece.isKept = bytes > 0
  }

  #change(piece: Piece, bytes: number): void {
    this.#used += bytes - piece.bytes
    if (piece.holders > 0) this.#held += bytes - piece.bytes
    piece.bytes = bytes
  }

  async #measure(kind: Wanted['kind'], digest: Digest): Promise<number> {
    const { blocks, executor } = this.#components
    if (kind === 'code') return (await executor.keptBytes?.(digest)) ?? 0
    const bytes = await blocks.sizeOf(digest)
    return bytes === undefined ? 0 : blocks.diskBytes(bytes)
  }

  #full({ consent, storageBytes }: ConsentLimits, more: number): Error {
    const details = { used: this.#used, needed: this.needed, allowed: storageBytes, more }
    return new AskeeError<ConsentErrorCode>(
      'consent/storage',
      `${more} more bytes on disk do not fit into consent ${consent}: it allows ${storageBytes}, and its tasks need ${this.needed} now. Wait until they are done, or grant more.`,
      details,
    )
  }

  /** Serializes operations, so that counting, evicting and reserving space is atomic. */
  #inTurn<T>(act: () => Promise<T>): Promise<T> {
    const result = this.#lastTurn.then(act)
    this.#lastTurn = result.catch(() => undefined)
    return result
  }
}

function keyOf(kind: Wanted['kind'], digest: Digest): string {
  return `${kind}/${digest}`
}
