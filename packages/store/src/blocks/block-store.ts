import { createHash } from 'node:crypto'
import { mkdirSync, statSync } from 'node:fs'
import { mkdir, open, readdir, readFile, stat, unlink, utimes } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import {
  AskeeError,
  type BlockStore,
  type Clock,
  claimDiskSpace,
  type Digest,
  type DiskClaim,
  digestOf,
  errorCode,
  errorText,
  type IncomingBlock,
  isDigest,
  isDiskFull,
  type Random,
  renameWithRetrySync,
  SerialQueue,
} from '@askee/core'
import { measureAllocationUnit, STAT_BLOCK_BYTES } from '../disk-usage.ts'
import { pathError } from '../errors.ts'
import { BlockFiles, removeIfEmpty } from './block-files.ts'
import { BlockIndex, type IndexEntry } from './block-index.ts'
import { BlockPins } from './block-pins.ts'
import { evictForDiskSpace, reportingTo, rethrowAsBlockError } from './disk-space.ts'
import { plaintextBlockFormat } from './format.ts'
import { checkBlockStoreKey } from './key-check.ts'
import { completePartialFile, PARTIAL_FILE_SUFFIX } from './partial-file.ts'
import { type ByteChunkStream, verifyStream } from './pieces.ts'
import { createEncryptedBlockFormat } from './sealed-format.ts'

export interface BlockStoreInit {
  /** The store's directory, which is created if missing. Nothing else may write there. */
  readonly directory: string
  /**
   * Limit on the blocks' disk space. The least recently used blocks are evicted to stay within it, and to leave the disk's
   * reserve. Without a finite limit, nothing is ever evicted.
   */
  readonly maxBytes: number
  /** The 32-byte store key and a source of salts. If set, all blocks are encrypted, including existing ones. */
  readonly sealing?: { readonly key: Uint8Array; readonly random: Random }
  /** Called with `blocks/damaged` for each damaged file. A damaged block is deleted; a damaged key check file is recreated. */
  readonly onDamaged?: (error: AskeeError) => void
  /** Awaited before a partial file becomes a block, so that the block's record reaches the disk first. */
  readonly whenRecorded?: () => Promise<void>
}

export interface ReservableBlockStore extends Required<BlockStore> {
  /**
   * Sets how much of the limit other data takes, and evicts blocks in the background to make up for it.
   * @returns how much more could be reserved. It is negative if the pinned blocks and `bytes` exceed the limit
   */
  reserve(bytes: number): number
  /** Like `put`, for a block in pieces whose digest the caller has computed. */
  putPieces(pieces: readonly Uint8Array[], digest: Digest): Promise<Digest>
}

/**
 * Opens a store with one file for each block. A file gets its final name only when it is complete and synced, so a
 * crash leaves at most temporary files, which the next start removes, and partial files, which `resume` continues.
 * @throws AskeeError `store/wrong-key` if the blocks were encrypted with another key, or are encrypted and no key is
 *   given
 */
export async function createBlockStore(
  { clock }: { readonly clock: Clock },
  { directory, maxBytes, sealing, onDamaged, whenRecorded }: BlockStoreInit,
): Promise<ReservableBlockStore> {
  await mkdir(directory, { recursive: true, mode: 0o700 })
  const damage = await checkBlockStoreKey(directory, sealing?.key)
  if (damage !== undefined) onDamaged?.(damage)
  const allocationUnit = await measureAllocationUnit(directory)
  const format = sealing ? createEncryptedBlockFormat(sealing.key, sealing.random) : plaintextBlockFormat
  const files = new BlockFiles(directory, format, allocationUnit)
  const index = new BlockIndex((length) => files.diskBytes(length))
  const pins = new BlockPins(index)
  /**
   * Writes wait in 16 queues, chosen by the first character of the file name. This map holds the last write of each queue.
   * Different queues sync to disk in parallel, while writes of the same block stay in order.
   */
  const lastPuts = new Map<string, Promise<unknown>>()
  let lastRemoval: Promise<unknown> = Promise.resolve()
  /** Serializes evictions, renames and removals, so that no deletion hits a file that was just renamed into place. */
  const exclusive = new SerialQueue()
  let reservedBytes = 0
  const blockOf = (digest: Digest): Block => ({ digest, name: format.nameOf(digest) })
  const partialNameOf = (partial: Digest): string => `${format.nameOf(partial)}${PARTIAL_FILE_SUFFIX}`
  const rethrow = (error: unknown): never => rethrowAsBlockError(directory, error)
  const isOwnFile = (name: string): boolean => format.owns(name.replace(PARTIAL_FILE_SUFFIX, ''))

  /** Indexes the block files on disk, oldest first, and deletes temporary files. */
  async function scan(): Promise<void> {
    const lastUse = new Map<string, number>()
    for (const folder of await readdir(directory)) {
      const path = join(directory, folder)
      if (!(await stat(path)).isDirectory()) continue
      const names = await readdir(path)
      await Promise.all(names.filter(isOwnFile).map((name) => indexFile(name, join(path, name), lastUse)))
      for (const name of names.filter((name) => !isOwnFile(name))) {
        if (isDigest(name)) await encryptPlaintext(blockOf(name), join(path, name), lastUse)
        await unlink(join(path, name))
      }
      removeIfEmpty(path)
    }
    for (const [name] of [...lastUse].sort(([, a], [, b]) => a - b)) index.touch(name)
  }

  async function indexFile(name: string, path: string, lastUse: Map<string, number>): Promise<void> {
    if (index.get(name) !== undefined) return
    const { size, mtimeMs } = await stat(path)
    const length = format.contentBytes(size)
    if (length === undefined) {
      await settled(unlink(path))
      if (format.owns(name)) reportDamaged(name, new Error(`invalid block size: ${size} bytes`))
      return
    }
    files.reserve(name, length)
    index.add(name, { length, pins: 0 })
    lastUse.set(name, mtimeMs)
  }

  /** Migrates a block that was stored before encryption was enabled. A damaged one is skipped. */
  async function encryptPlaintext(block: Block, path: string, lastUse: Map<string, number>): Promise<void> {
    const bytes = await readFile(path)
    if (digestOf(bytes) !== block.digest || index.get(block.name) !== undefined) return
    const { mtimeMs } = await stat(path)
    files.reserve(block.name, bytes.byteLength)
    await write(block, bytes.byteLength, [bytes])
    await utimes(files.path(block.name), mtimeMs / 1000, mtimeMs / 1000)
    lastUse.set(block.name, mtimeMs)
  }

  /**
   * Reads a range of a block in chunks, so that a large block neither stalls the event loop nor fills the memory.
   * @returns the number of bytes read
   */
  async function read(block: Block, offset: number, length: number, onPiece: PieceHandler): Promise<number> {
    const file = await open(files.path(block.name), 'r')
    let at = 0
    try {
      for await (const piece of format.read(file, block.digest, offset, length)) {
        onPiece(piece, at)
        at += piece.byteLength
      }
      return at
    } finally {
      await file.close()
    }
  }

  /** Reads a whole block, optionally into `bytes`, and compares it with its digest. A damaged block is deleted. */
  async function verify(block: Block, entry: IndexEntry, bytes?: Uint8Array): Promise<boolean> {
    const { name, digest } = block
    try {
      const hash = createHash('sha256')
      await read(block, 0, entry.length, (piece, at) => {
        hash.update(piece)
        bytes?.set(piece, at)
      })
      if (hash.digest('hex') !== digest) throw new AskeeError('blocks/damaged', 'it holds other bytes')
      return true
    } catch (error) {
      await exclusive.run(async () => {
        if (index.get(name) !== entry) return
        index.delete(name)
        pins.refresh(name)
        // A file that is missing or unreadable for now is only forgotten: the next start finds it again.
        const isDamaged = errorCode(error) === 'blocks/damaged'
        if (isDamaged) await settled(unlink(files.path(name)))
        files.release(name, entry.length)
        if (isDamaged) reportDamaged(name, error)
      })
      return false
    }
  }

  /** Whether the block is stored and undamaged. A file written before the store was opened is verified on first use. */
  async function isIntact(block: Block): Promise<boolean> {
    const entry = index.get(block.name)
    if (entry === undefined) return false
    index.touch(block.name)
    entry.verified ??= verify(block, entry)
    return entry.verified
  }

  async function store(block: Block, length: number, pieces: ByteChunkStream, freedBytes = 0): Promise<void> {
    const claim = await exclusive.run(async () => {
      await evictFor(block.name, length)
      const claimed = await claimDisk(files.neededBytes(block.name, length) - freedBytes)
      files.reserve(block.name, length)
      return claimed
    })
    await write(block, length, reportingTo(claim, pieces)).catch(rethrow).finally(claim.release)
  }

  /** Claims disk space, evicting blocks if necessary. Call it within `exclusive`. */
  async function claimDisk(bytes: number): Promise<DiskClaim> {
    if (Number.isFinite(maxBytes)) await evictForDiskSpace(directory, bytes, index, evict)
    try {
      return claimDiskSpace(directory, Math.max(0, bytes))
    } catch (error) {
      return rethrow(error)
    }
  }

  /** Writes and indexes a block whose disk space is already reserved. A failure releases the reservation. */
  async function write({ name, digest }: Block, length: number, pieces: ByteChunkStream): Promise<void> {
    const durable = Promise.withResolvers<boolean>()
    let isIndexed = false
    try {
      const temporary = await files.writeTemporary(name, format.encode(digest, length, pieces))
      const { synced } = await exclusive.run(async () => {
        renameWithRetrySync(temporary, files.path(name))
        // Another writer may have stored the same block meanwhile.
        isIndexed = index.get(name) === undefined
        if (isIndexed) index.add(name, { length, pins: 0, verified: durable.promise })
        pins.refresh(name)
        // Started here, before an eviction could remove the subdirectory, but awaited outside.
        return { synced: files.syncFolder(name) }
      })
      await synced
    } finally {
      durable.resolve(true)
      if (!isIndexed) files.release(name, length)
    }
  }

  async function resume(incoming: IncomingBlock): Promise<void> {
    const { digest, length } = incoming
    const partial = partialNameOf(incoming.partial)
    const unpin = await exclusive.run(() => openPartial(partial, length))
    if (unpin === undefined)
      return store(blockOf(digest), length, verifyStream(digest, length, incoming.read(0)))
    let isWaiting = false
    try {
      // The file is sparse, so only its received part takes space.
      const received =
        (statSync(files.path(partial), { throwIfNoEntry: false })?.blocks ?? 0) * STAT_BLOCK_BYTES
      isWaiting = received > 0
      const claim = await exclusive.run(() => claimDisk(files.diskBytes(length) - received))
      isWaiting = false
      const read = (offset: number) => reportingTo(claim, incoming.read(offset))
      await completePartialFile(files.path(partial), format, { ...incoming, read }).finally(claim.release)
      await whenRecorded?.()
      const { synced } = await exclusive.run(async () => ({
        synced: promote(partial, format.nameOf(digest), length),
      }))
      await synced
    } catch (error) {
      // A download that cannot continue yet keeps what it has. One that has filled the disk returns the space.
      if (errorCode(error) === 'blocks/other-bytes' || (isDiskFull(error) && !isWaiting))
        await exclusive.run(() => deleteBlock(partial))
      rethrow(error)
    } finally {
      unpin()
    }
  }

  /** Reserves and pins a partial file. Returns undefined if another download is writing it. */
  async function openPartial(name: string, length: number): Promise<(() => void) | undefined> {
    const entry = index.get(name)
    if (entry !== undefined && entry.pins > 0) return undefined
    if (entry?.length !== length) {
      await deleteBlock(name)
      await evictFor(name, length)
      files.reserve(name, length)
      index.add(name, { length, pins: 0 })
    }
    return index.pin(name)
  }

  /** Turns a complete partial file into a block, synchronously. Resolves when that is durable. */
  function promote(partial: string, name: string, length: number): Promise<void> {
    mkdirSync(dirname(files.path(name)), { recursive: true, mode: 0o700 })
    renameWithRetrySync(files.path(partial), files.path(name))
    const synced = files.syncFolder(name)
    if (index.get(name) === undefined) {
      files.reserve(name, length)
      index.add(name, { length, pins: 0, verified: settled(synced).then(() => true) })
      pins.refresh(name)
    }
    index.delete(partial)
    files.release(partial, length)
    return synced
  }

  /** Evicts the least recently used blocks until the new block fits. Evicts nothing if the new block clearly cannot fit. */
  async function evictFor(name: string, length: number): Promise<void> {
    while (files.usedBytes + files.neededBytes(name, length) > maxBytes - reservedBytes) {
      const oldest = index.unpinned().next().value
      const inUse = files.usedBytes - index.unpinnedBytes + reservedBytes
      if (oldest === undefined || inUse - files.subdirectoryBytes + files.diskBytes(length) > maxBytes) {
        throw new AskeeError(
          'blocks/full',
          `${length} bytes do not fit: they take ${files.neededBytes(name, length)} on disk, and ${inUse} of ${maxBytes} are in use. Raise the storage limit or wait.${reservedBytes > 0 ? ' Ended jobs count against --storage-gb too: askee jobs delete' : ''}`,
        )
      }
      await evict(oldest)
    }
  }

  /** A file that cannot be deleted must not block eviction for ever. */
  function evict(name: string): Promise<void> {
    return deleteBlock(name).catch(() => index.delete(name))
  }

  async function evictExcess(): Promise<void> {
    for (const name of index.unpinned()) {
      if (files.usedBytes + reservedBytes <= maxBytes) return
      await evict(name)
    }
  }

  async function deleteBlock(name: string): Promise<void> {
    const entry = index.get(name)
    if (entry === undefined) return
    index.delete(name)
    try {
      await unlink(files.path(name))
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') {
        // The file is still there, so a retry must find it.
        index.add(name, entry)
        pins.refresh(name)
        throw error
      }
    }
    files.release(name, entry.length)
  }

  /** Runs a removal after all earlier `put` calls, which could otherwise bring the block back, and before all later ones. */
  function afterPuts<T>(removal: () => Promise<T>): Promise<T> {
    const result = Promise.all([lastRemoval, ...lastPuts.values()]).then(() => exclusive.run(removal))
    lastPuts.clear()
    lastRemoval = settled(result)
    return result
  }

  async function putPieces(pieces: readonly Uint8Array[], digest: Digest): Promise<Digest> {
    const block = blockOf(digest)
    const queue = block.name.charAt(0)
    const length = pieces.reduce((sum, piece) => sum + piece.byteLength, 0)
    const stored = (lastPuts.get(queue) ?? lastRemoval).then(async () => {
      if (!(await isIntact(block))) await store(block, length, pieces)
    })
    lastPuts.set(queue, settled(stored))
    await stored
    return digest
  }

  function reportDamaged(name: string, cause: unknown): void {
    const text = `is damaged and was dropped: ${errorText(cause)}. It is fetched again when it is needed.`
    onDamaged?.(pathError('blocks/damaged', files.path(name), text, { cause }))
  }

  await scan()
  return {
    has: async (digest) => index.get(format.nameOf(digest)) !== undefined,
    sizeOf: async (digest) => index.get(format.nameOf(digest))?.length,
    pin: (digest) => pins.add(format.nameOf(digest), digest),
    lost: () => pins.lost(),
    size: () => files.usedBytes,
    diskBytes: (bytes) => files.diskBytes(bytes),
    reserve(bytes) {
      reservedBytes = bytes
      if (files.usedBytes + bytes > maxBytes) void exclusive.run(evictExcess)
      return maxBytes - bytes - (files.usedBytes - index.unpinnedBytes)
    },
    async get(digest) {
      const block = blockOf(digest)
      const entry = index.get(block.name)
      if (entry === undefined) return undefined
      const bytes = new Uint8Array(entry.length)
      if (!(await verify(block, entry, bytes))) return undefined
      index.touch(block.name)
      // The modification time restores the eviction order after a restart.
      const seconds = clock.now() / 1000
      void settled(utimes(files.path(block.name), seconds, seconds))
      return bytes
    },
    async readRange(digest, offset, count) {
      const block = blockOf(digest)
      const entry = index.get(block.name)
      if (entry === undefined || !(await isIntact(block))) return undefined
      const range = new Uint8Array(
        Buffer.allocUnsafeSlow(Math.max(0, Math.min(count, entry.length - offset))).buffer,
      )
      const length = await settled(read(block, offset, range.byteLength, (piece, at) => range.set(piece, at)))
      if (length === range.byteLength) return range
      // The block was evicted meanwhile, or damaged after its verification.
      await verify(block, entry)
      return undefined
    },
    put: async (bytes, digest = digestOf(bytes)) => putPieces([bytes], digest),
    putPieces,
    async receive(digest, length, pieces, freedBytes) {
      const block = blockOf(digest)
      // Also for a stored block: callers take success as proof that the sender has its content.
      const verified = verifyStream(digest, length, pieces)
      // Not queued with the puts: a slow sender must not delay other writers.
      if (await isIntact(block)) for await (const _ of verified);
      else await store(block, length, verified, freedBytes)
    },
    resume,
    makeDiskSpace: (bytes) => exclusive.run(async () => (await claimDisk(bytes)).release()),
    partialSizeOf: (partial) => index.get(partialNameOf(partial))?.length,
    remove: (digest) =>
      afterPuts(async () => {
        const complete = format.nameOf(digest)
        const name = index.get(complete) ? complete : partialNameOf(digest)
        const entry = index.get(name)
        if (entry === undefined) return 'absent'
        if (entry.pins > 0) return 'pinned'
        await deleteBlock(name)
        return 'removed'
      }),
    removeAllBut: (kept) =>
      afterPuts(async () => {
        const names = new Set([...kept()].map((digest) => format.nameOf(digest)))
        const rest = [...index.unpinned()].filter((name) => !names.has(name.replace(PARTIAL_FILE_SUFFIX, '')))
        const failures: unknown[] = []
        for (const name of rest) {
          // It may have been pinned while others were deleted.
          if (index.get(name)?.pins === 0) await deleteBlock(name).catch((error) => failures.push(error))
        }
        if (failures.length > 0) throw failures[0]
        return rest.length
      }),
  }
}

/** A block's digest and the name of its file. */
type Block = { readonly digest: Digest; readonly name: string }
type PieceHandler = (piece: Uint8Array, at: number) => void

function settled<T>(promise: Promise<T>): Promise<T | undefined> {
  return promise.catch(() => undefined)
}
