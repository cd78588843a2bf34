import { createHash } from 'node:crypto'
import { renameSync } from 'node:fs'
import { mkdir, open, readdir, readFile, stat, unlink, utimes } from 'node:fs/promises'
import { join } from 'node:path'
import {
  AskeeError,
  type BlockStore,
  type Clock,
  type Digest,
  digestOf,
  errorCode,
  errorText,
  isDigest,
  type Random,
  SerialQueue,
} from '@askee/core'
import { measureAllocationUnit } from '../disk-usage.ts'
import { BlockFiles, removeIfEmpty } from './block-files.ts'
import { BlockIndex, type IndexEntry } from './block-index.ts'
import type { BlockFormat } from './format.ts'
import { checkBlockStoreKey } from './key-check.ts'
import { type ByteChunkStream, createBufferAppender, verifyStream } from './pieces.ts'
import { plaintextBlockFormat } from './plain-format.ts'
import { createEncryptedBlockFormat } from './sealed-format.ts'

export interface BlockStoreInit {
  /** The store's directory, which is created if missing. Nothing else may write there. */
  readonly directory: string
  /** Limit on the blocks' disk space. The least recently used blocks are evicted to stay within it. */
  readonly maxBytes: number
  /** The 32-byte store key and a source of salts. If set, all blocks are encrypted, including existing ones. */
  readonly sealing?: { readonly key: Uint8Array; readonly random: Random }
  /** Called with `blocks/damaged` for each damaged file. A damaged block is deleted; a damaged key check file is recreated. */
  readonly onDamaged?: (error: AskeeError) => void
}

export interface BlockStoreComponents {
  readonly clock: Clock
}

/**
 * Opens a store with one file for each block. A file gets its final name only when it is complete and synced, so a
 * crash leaves at most temporary files, which the next start removes.
 * @throws AskeeError `store/wrong-key` if the blocks were encrypted with another key, or are encrypted and no key is
 *   given
 */
export async function createBlockStore(
  components: BlockStoreComponents,
  init: BlockStoreInit,
): Promise<BlockStore> {
  const { directory, sealing } = init
  await mkdir(directory, { recursive: true, mode: 0o700 })
  const damage = await checkBlockStoreKey(directory, sealing?.key)
  if (damage !== undefined) init.onDamaged?.(damage)
  const store = new FileBlockStore(components.clock, init, await measureAllocationUnit(directory))
  await store.scan()
  return store
}

class FileBlockStore implements BlockStore {
  readonly #clock: Clock
  readonly #init: BlockStoreInit
  readonly #format: BlockFormat
  readonly #files: BlockFiles
  readonly #index = new BlockIndex((length) => this.diskBytes(length))
  /**
   * Writes wait in 16 queues, chosen by the first character of the file name. This map holds the last write of each queue.
   * Different queues sync to disk in parallel, while writes of the same block stay in order.
   */
  readonly #lastPuts = new Map<string, Promise<unknown>>()
  #lastRemoval: Promise<unknown> = Promise.resolve()
  /** Serializes evictions, renames and removals, so that no deletion hits a file that was just renamed into place. */
  readonly #exclusive = new SerialQueue()

  constructor(clock: Clock, init: BlockStoreInit, allocationUnit: number) {
    this.#clock = clock
    this.#init = init
    this.#format =
      init.sealing === undefined
        ? plaintextBlockFormat
        : createEncryptedBlockFormat(init.sealing.key, init.sealing.random)
    this.#files = new BlockFiles(init.directory, this.#format, allocationUnit)
  }

  /** Indexes the block files on disk, oldest first, and deletes temporary files. */
  async scan(): Promise<void> {
    const { directory } = this.#init
    const lastUse = new Map<string, number>()
    for (const folder of await readdir(directory)) {
      const path = join(directory, folder)
      if (!(await stat(path)).isDirectory()) continue
      const names = await readdir(path)
      const blocks = names.filter((name) => this.#format.owns(name))
      await Promise.all(blocks.map((name) => this.#indexFile(name, join(path, name), lastUse)))
      for (const name of names.filter((name) => !this.#format.owns(name))) {
        if (isDigest(name)) await this.#encryptPlaintext(name, join(path, name), lastUse)
        await unlink(join(path, name))
      }
      removeIfEmpty(path)
    }
    for (const [name] of [...lastUse].sort(([, a], [, b]) => a - b)) this.#index.touch(name)
  }

  async has(digest: Digest): Promise<boolean> {
    return this.#index.get(this.#format.nameOf(digest)) !== undefined
  }

  async get(digest: Digest): Promise<Uint8Array | undefined> {
    const name = this.#format.nameOf(digest)
    const entry = this.#index.get(name)
    if (entry === undefined) return undefined
    const bytes = new Uint8Array(entry.length)
    if (!(await this.#verify(name, digest, entry, createBufferAppender(bytes)))) return undefined
    this.#index.touch(name)
    // The modification time restores the eviction order after a restart.
    const seconds = this.#clock.now() / 1000
    void utimes(this.#files.path(name), seconds, seconds).catch(() => undefined)
    return bytes
  }

  async sizeOf(digest: Digest): Promise<number | undefined> {
    return this.#index.get(this.#format.nameOf(digest))?.length
  }

  async readRange(digest: Digest, offset: number, count: number): Promise<Uint8Array | undefined> {
    const name = this.#format.nameOf(digest)
    const entry = this.#index.get(name)
    if (entry === undefined || !(await this.#isIntact(name, digest))) return undefined
    const range = new Uint8Array(Math.max(0, Math.min(count, entry.length - offset)))
    let length = 0
    const append = createBufferAppender(range)
    try {
      await this.#read(name, digest, offset, range.byteLength, (piece) => {
        append(piece)
        length += piece.byteLength
      })
      return length === range.byteLength ? range : undefined
    } catch {
      // Evicted meanwhile, or damaged after its verification: the next `get` detects that.
      return undefined
    }
  }

  async put(bytes: Uint8Array, digest = digestOf(bytes)): Promise<Digest> {
    const name = this.#format.nameOf(digest)
    const queue = name.charAt(0)
    const stored = (this.#lastPuts.get(queue) ?? this.#lastRemoval).then(async () => {
      if (!(await this.#isIntact(name, digest))) await this.#store(name, digest, bytes.byteLength, [bytes])
    })
    this.#lastPuts.set(queue, settled(stored))
    await stored
    return digest
  }

  async receive(digest: Digest, length: number, pieces: ByteChunkStream): Promise<void> {
    const name = this.#format.nameOf(digest)
    // Not queued with the puts: a slow sender must not delay other writers.
    if (await this.#isIntact(name, digest)) for await (const _ of pieces);
    else await this.#store(name, digest, length, verifyStream(digest, length, pieces))
  }

  remove(digest: Digest): Promise<'removed' | 'pinned' | 'absent'> {
    return this.#afterPuts(async () => {
      const name = this.#format.nameOf(digest)
      const entry = this.#index.get(name)
      if (entry === undefined) return 'absent'
      if (entry.pins > 0) return 'pinned'
      await this.#delete(name)
      return 'removed'
    })
  }

  removeAllBut(kept: () => Iterable<Digest>): Promise<number> {
    return this.#afterPuts(async () => {
      const names = new Set([...kept()].map((digest) => this.#format.nameOf(digest)))
      const rest = [...this.#index.unpinned()].filter((name) => !names.has(name))
      const failures: unknown[] = []
      for (const name of rest) {
        // It may have been pinned while others were deleted.
        if (this.#index.get(name)?.pins !== 0) continue
        await this.#delete(name).catch((error: unknown) => failures.push(error))
      }
      if (failures.length > 0) throw failures[0]
      return rest.length
    })
  }

  pin(digest: Digest): () => void {
    return this.#index.pin(this.#format.nameOf(digest))
  }

  size(): number {
    return this.#files.usedBytes
  }

  diskBytes(bytes: number): number {
    return this.#files.diskBytes(bytes)
  }

  /**
   * Runs a removal after all earlier `put` calls and before all later ones. Otherwise an earlier `put` could bring the removed
   * block back.
   */
  #afterPuts<T>(removal: () => Promise<T>): Promise<T> {
    const earlier = Promise.all([this.#lastRemoval, ...this.#lastPuts.values()])
    const result = earlier.then(() => this.#exclusive.run(removal))
    this.#lastPuts.clear()
    this.#lastRemoval = settled(result)
    return result
  }

  async #indexFile(name: string, path: string, lastUse: Map<string, number>): Promise<void> {
    if (this.#index.get(name) !== undefined) return
    const { size, mtimeMs } = await stat(path)
    const length = this.#format.contentBytes(size)
    if (length === undefined) {
      await unlink(path).catch(() => undefined)
      this.#reportDamaged(name, new Error(`invalid block size: ${size} bytes`))
      return
    }
    this.#files.reserve(name, length)
    this.#index.add(name, { length, pins: 0 })
    lastUse.set(name, mtimeMs)
  }

  /** Migrates a block that was stored before encryption was enabled. A damaged one is skipped. */
  async #encryptPlaintext(digest: Digest, path: string, lastUse: Map<string, number>): Promise<void> {
    const bytes = await readFile(path)
    const name = this.#format.nameOf(digest)
    if (digestOf(bytes) !== digest || this.#index.get(name) !== undefined) return
    const { mtimeMs } = await stat(path)
    this.#files.reserve(name, bytes.byteLength)
    await this.#write(name, digest, bytes.byteLength, [bytes])
    await utimes(this.#files.path(name), mtimeMs / 1000, mtimeMs / 1000)
    lastUse.set(name, mtimeMs)
  }

  /** Reads a range of a block in chunks, so that a large block neither stalls the event loop nor fills the memory. */
  async #read(
    name: string,
    digest: Digest,
    offset: number,
    length: number,
    onPiece: (piece: Uint8Array) => void,
  ): Promise<void> {
    const file = await open(this.#files.path(name), 'r')
    try {
      for await (const piece of this.#format.read(file, digest, offset, length)) onPiece(piece)
    } finally {
      await file.close()
    }
  }

  /** Reads a whole block and compares it with its digest. A damaged block is deleted. */
  async #verify(
    name: string,
    digest: Digest,
    entry: IndexEntry,
    onPiece: (piece: Uint8Array) => void,
  ): Promise<boolean> {
    try {
      const hash = createHash('sha256')
      await this.#read(name, digest, 0, entry.length, (piece) => {
        hash.update(piece)
        onPiece(piece)
      })
      if (hash.digest('hex') !== digest) throw new AskeeError('blocks/damaged', 'it holds other bytes')
      return true
    } catch (error) {
      await this.#exclusive.run(async () => {
        if (this.#index.get(name) !== entry) return
        this.#index.delete(name)
        // A file that is missing or unreadable for now is only forgotten: the next start finds it again.
        const isDamaged = errorCode(error) === 'blocks/damaged'
        if (isDamaged) await unlink(this.#files.path(name)).catch(() => undefined)
        this.#files.release(name, entry.length)
        if (isDamaged) this.#reportDamaged(name, error)
      })
      return false
    }
  }

  /** Whether the block is stored and undamaged. A file written before the store was opened is verified on first use. */
  async #isIntact(name: string, digest: Digest): Promise<boolean> {
    const entry = this.#index.get(name)
    if (entry === undefined) return false
    this.#index.touch(name)
    entry.verified ??= this.#verify(name, digest, entry, () => undefined)
    return entry.verified
  }

  async #store(name: string, digest: Digest, length: number, pieces: ByteChunkStream): Promise<void> {
    await this.#exclusive.run(async () => {
      await this.#evictFor(name, length)
      this.#files.reserve(name, length)
    })
    await this.#write(name, digest, length, pieces)
  }

  /** Writes and indexes a block whose disk space is already reserved. A failure releases the reservation. */
  async #write(name: string, digest: Digest, length: number, pieces: ByteChunkStream): Promise<void> {
    const durable = Promise.withResolvers<boolean>()
    let isIndexed = false
    try {
      const temporary = await this.#files.writeTemporary(name, this.#format.encode(digest, length, pieces))
      const { synced } = await this.#exclusive.run(async () => {
        renameSync(temporary, this.#files.path(name))
        // Another writer may have stored the same block meanwhile.
        isIndexed = this.#index.get(name) === undefined
        if (isIndexed) this.#index.add(name, { length, pins: 0, verified: durable.promise })
        // Started here, before an eviction could remove the subdirectory, but awaited outside.
        return { synced: this.#files.syncFolder(name) }
      })
      await synced
    } finally {
      durable.resolve(true)
      if (!isIndexed) this.#files.release(name, length)
    }
  }

  /** Evicts the least recently used blocks until the new block fits. Evicts nothing if the new block clearly cannot fit. */
  async #evictFor(name: string, length: number): Promise<void> {
    const { maxBytes } = this.#init
    const files = this.#files
    while (files.usedBytes + files.neededBytes(name, length) > maxBytes) {
      const oldest = this.#index.unpinned().next().value
      const inUse = files.usedBytes - this.#index.unpinnedBytes
      if (oldest === undefined || inUse - files.subdirectoryBytes + files.diskBytes(length) > maxBytes) {
        throw new AskeeError(
          'blocks/full',
          `${length} bytes do not fit: they take ${files.neededBytes(name, length)} on disk, and ${inUse} of ${maxBytes} are in use. Raise the storage limit or wait.`,
        )
      }
      // A file that cannot be deleted must not block eviction for ever.
      await this.#delete(oldest).catch(() => this.#index.delete(oldest))
    }
  }

  async #delete(name: string): Promise<void> {
    const entry = this.#index.get(name)
    if (entry === undefined) return
    this.#index.delete(name)
    try {
      await unlink(this.#files.path(name))
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') {
        // The file is still there, so a retry must find it.
        this.#index.add(name, entry)
        throw error
      }
    }
    this.#files.release(name, entry.length)
  }

  #reportDamaged(name: string, cause: unknown): void {
    const path = this.#files.path(name)
    const text = `${path} is damaged and was dropped: ${errorText(cause)}. It is fetched again when it is needed.`
    this.#init.onDamaged?.(new AskeeError('blocks/damaged', text, { path }, { cause }))
  }
}

function settled(promise: Promise<unknown>): Promise<unknown> {
  return promise.catch(() => undefined)
}
