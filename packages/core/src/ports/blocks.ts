import type { Digest } from '../ids.ts'

/** A block that arrives in pieces, possibly over several attempts. */
export interface IncomingBlock {
  readonly digest: Digest
  readonly length: number
  /** Names the partial file. It must differ between senders that may not use each other's data. */
  readonly partial: Digest
  /** Returns the block's content from `offset` on. */
  read(offset: number): AsyncIterable<Uint8Array>
}

/**
 * Local content-addressed storage with a size limit. A write that would fit that limit but not the disk throws `blocks/full`
 * with `{ disk: true }` in its details, and leaves nothing behind.
 */
export interface BlockStore {
  has(digest: Digest): Promise<boolean>
  /** Returns the block, verified against `digest`, or undefined if it is not stored. A corrupt block is deleted, not returned. */
  get(digest: Digest): Promise<Uint8Array | undefined>
  /** Returns the size of a block without reading it, or undefined if it is not stored. */
  sizeOf(digest: Digest): Promise<number | undefined>
  /**
   * Reads up to `length` bytes at `offset`, or returns undefined if the block is not stored. The first read of a block after
   * start-up verifies the whole block, and deletes it if it is corrupt. Later reads do not verify it, so a caller that
   * assembles a block from ranges must check the digest.
   */
  readRange(digest: Digest, offset: number, length: number): Promise<Uint8Array | undefined>
  /**
   * Stores a block, evicting older unpinned blocks if necessary.
   * @param digest the digest of `bytes`, if the caller has computed it; it is not checked
   * @throws AskeeError `blocks/full` if it cannot fit
   */
  put(bytes: Uint8Array, digest?: Digest): Promise<Digest>
  /**
   * Like `put`, but streams the block, holding only one piece in memory at a time.
   * @param freedBytes the disk space that reading the pieces frees
   * @throws AskeeError `blocks/full`, or `blocks/other-bytes` if the data does not match the digest and length
   */
  receive(
    digest: Digest,
    length: number,
    pieces: Iterable<Uint8Array> | AsyncIterable<Uint8Array>,
    freedBytes?: number,
  ): Promise<void>
  /**
   * Like `receive`, but if reading fails, the received part is stored, and a later call continues from there, also after a
   * restart. A partial file counts with the block's full size. It is evicted and removed like a block, under its own name.
   * Downloads into a store without this method use `receive`, and start over.
   * @throws AskeeError `blocks/full`, `blocks/other-bytes`, or the error of `read`
   */
  resume?(block: IncomingBlock): Promise<void>
  /**
   * Evicts blocks until the disk has space for `bytes` more, before a series of writes or a write beside the store.
   * @throws AskeeError `blocks/full` if that is impossible
   */
  makeDiskSpace?(bytes: number): Promise<void>
  /** Returns the full size of the block in a partial file, or undefined if there is no such file. */
  partialSizeOf?(partial: Digest): number | undefined
  /**
   * Deletes a block immediately, such as when its consent has ended.
   * @returns `pinned` if it stays because it is in use, or `absent` if it was not stored
   */
  remove(digest: Digest): Promise<'removed' | 'pinned' | 'absent'>
  /**
   * Deletes every block that is neither pinned nor listed by `kept`.
   * @param kept returns the blocks to keep; it is called after all earlier puts have completed
   * @returns the number of deleted blocks
   * @throws the first deletion error, after all other blocks have been tried
   */
  removeAllBut(kept: () => Iterable<Digest>): Promise<number>
  /** Protects a block from eviction until the returned function is called. */
  pin(digest: Digest): () => void
  /** The pinned blocks that were found damaged or are missing. Their pins apply again once they are stored. */
  lost?(): readonly Digest[]
  /** Returns the number of bytes stored. */
  size(): number
  /** Returns the disk space that a block of this size takes, including encryption overhead and file system rounding. */
  diskBytes(bytes: number): number
}
