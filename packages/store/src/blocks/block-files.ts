import { closeSync, existsSync, fsync, mkdirSync, openSync, rmdirSync, writev, writevSync } from 'node:fs'
import { unlink } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { fileDiskBytes } from '../disk-usage.ts'
import type { BlockFormat } from './format.ts'

const fsyncAsync = promisify(fsync)
const writevAsync = promisify(writev)
/** Writes up to this size are synchronous: copying them to the page cache is faster than using the thread pool. */
const SYNCHRONOUS_WRITE_BYTES = 64 * 1024

/**
 * Manages a block store's files and counts their disk usage. Files are spread over subdirectories by the first two characters of
 * their names. Only syncs and large writes use the thread pool. Other operations are synchronous, because for small blocks the
 * pool's overhead would exceed the work.
 */
export class BlockFiles {
  readonly #directory: string
  readonly #format: BlockFormat
  readonly #allocationUnit: number
  /** Number of files in each subdirectory, including those that are being written. */
  readonly #counts = new Map<string, number>()
  #fileBytes = 0
  #nextTemporary = 0

  constructor(directory: string, format: BlockFormat, allocationUnit: number) {
    this.#directory = directory
    this.#format = format
    this.#allocationUnit = allocationUnit
  }

  /** The disk space of all block files, including those still being written, and of their subdirectories. */
  get usedBytes(): number {
    return this.#fileBytes + this.subdirectoryBytes
  }

  /** Disk space of one block of `length` bytes. */
  diskBytes(length: number): number {
    return fileDiskBytes(this.#format.fileBytes(length), this.#allocationUnit)
  }

  /** How much `reserve` would add to `usedBytes`. */
  neededBytes(name: string, length: number): number {
    return this.diskBytes(length) + (this.#counts.has(this.#folder(name)) ? 0 : this.#allocationUnit)
  }

  /** The disk space of the subdirectories, at one allocation unit each. A file's directory entry is counted with that file. */
  get subdirectoryBytes(): number {
    return this.#counts.size * this.#allocationUnit
  }

  path(name: string): string {
    return join(this.#folder(name), name)
  }

  /** Increases the disk usage by the size of a block file, which either exists or is about to be written. */
  reserve(name: string, length: number): void {
    const folder = this.#folder(name)
    this.#counts.set(folder, (this.#counts.get(folder) ?? 0) + 1)
    this.#fileBytes += this.diskBytes(length)
  }

  /** Subtracts a deleted file from the disk usage, and removes its subdirectory if that is now empty. */
  release(name: string, length: number): void {
    const folder = this.#folder(name)
    const count = (this.#counts.get(folder) ?? 0) - 1
    this.#fileBytes -= this.diskBytes(length)
    if (count > 0) this.#counts.set(folder, count)
    else {
      this.#counts.delete(folder)
      removeIfEmpty(folder)
    }
  }

  /** Writes and syncs a temporary file beside `name`, and returns its path. */
  async writeTemporary(name: string, contents: AsyncIterable<Uint8Array[]>): Promise<string> {
    const temporary = `${this.path(name)}.${this.#nextTemporary++}.tmp`
    if (!existsSync(this.#folder(name))) mkdirSync(this.#folder(name), { recursive: true, mode: 0o700 })
    const file = openSync(temporary, 'wx', 0o600)
    try {
      let position = 0
      for await (const buffers of contents) position = await writeAll(file, buffers, position)
      await fsyncAsync(file)
    } catch (error) {
      closeSync(file)
      await unlink(temporary).catch(() => undefined)
      throw error
    }
    closeSync(file)
    return temporary
  }

  /** Makes the rename of a file survive a power failure. */
  async syncFolder(name: string): Promise<void> {
    // Windows cannot open a directory; NTFS journals renames by itself.
    if (process.platform === 'win32') return
    const folder = openSync(this.#folder(name), 'r')
    try {
      await fsyncAsync(folder)
    } finally {
      closeSync(folder)
    }
  }

  #folder(name: string): string {
    return join(this.#directory, name.slice(0, 2))
  }
}

/**
 * Writes all buffers, continuing after a partial write, so that a full disk throws instead of truncating the file.
 * @returns the position after the last byte
 */
export async function writeAll(file: number, buffers: Uint8Array[], position: number): Promise<number> {
  const length = buffers.reduce((sum, buffer) => sum + buffer.byteLength, 0)
  if (length === 0) return position
  const written =
    length <= SYNCHRONOUS_WRITE_BYTES
      ? writevSync(file, buffers, position)
      : (await writevAsync(file, buffers, position)).bytesWritten
  if (written === length) return position + length
  return writeAll(file, [Buffer.concat(buffers).subarray(written)], position + written)
}

/** Removes a folder if it is empty. It is synchronous, so that it cannot race with the `mkdir` of a later write. */
export function removeIfEmpty(folder: string): void {
  try {
    rmdirSync(folder)
  } catch {
    // Not empty, or already gone.
  }
}
