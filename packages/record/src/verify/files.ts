/** Reads the files of a record in place, from its archive or its unpacked folder. */
import { closeSync, fstatSync, lstatSync, openSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { toFileError } from '@askee/core'
import { invalidRecord, type StoredBytes } from '../bytes.ts'
import { HEADER_PATH, PathTable } from '../format/paths.ts'
import { HashTable } from '../hash-table.ts'
import { compressedArchive, listZipEntries, type ZipEntry } from '../zip/reader.ts'
import { openFile, openRange, walk } from './disk.ts'
import { findRoot, listArchiveLevel, listFolderLevel } from './root.ts'
import { couldPassForResult } from './unlisted.ts'

const MAX_ENTRIES = 5_000_000
/** The offset that marks an entry which cannot be read in place. */
const PACKED = -1

/** A file that the record does not list. */
export interface UnlistedFile {
  /** Relative to the archive or folder that was opened. */
  readonly path: string
  /** Whether a reader could take it for one of the record's results. */
  readonly isMisleading: boolean
}

export class RecordFiles implements Disposable {
  /** The folder that wraps the record, with a final slash. Empty if there is none. */
  folder = ''
  readonly #path: string
  /** Numbers the files from 1, by their paths in any case and Unicode form, since file systems change both. */
  readonly #numbers = new HashTable()
  /** The files whose keys an earlier file has, by their exact paths. */
  readonly #namesakes = new Map<string, number>()
  /** The exact path of each file in a folder. An archive is listed again instead, which takes less memory. */
  readonly #folderPaths: string[] = []
  /** The paths that were used. */
  readonly #listed = new PathTable()
  /** By the number of a file: its offset in the archive, and its size. */
  #places = new Float64Array(64)
  #used = new Uint8Array()
  #archive: number | undefined

  private constructor(path: string) {
    this.#path = path
  }

  /**
   * Opens a record, which may lie in a wrapping folder.
   * @param only the files of an archive that will be used. Listing all takes memory for each
   * @throws AskeeError `record/invalid`, `file/*`
   */
  static async open(path: string, only?: readonly string[]): Promise<RecordFiles> {
    const files = new RecordFiles(path)
    try {
      const found = statSync(path)
      if (found.isFile()) await files.#loadArchive(only)
      else if (found.isDirectory()) await files.#loadFolder()
      else throw invalidRecord('expected a file or a folder')
      return files
    } catch (error) {
      files[Symbol.dispose]()
      throw toFileError(error, path) ?? error
    }
  }

  /** Opens a file, and marks it as a part of the record. Only a path from the listing is opened. */
  use(path: string): StoredBytes | undefined {
    const number = this.#numberOf(this.folder + path)
    if (number === 0) return undefined
    if (!this.#used[number] && !this.#listed.add(path)) throw unsafePath(path)
    this.#used[number] = 1
    if (this.#archive === undefined) {
      const file = join(this.#path, this.#folderPaths[number - 1] as string)
      const found = lstatSync(file)
      if (!found.isFile()) throw invalidRecord(`${JSON.stringify(path)} is not a regular file`)
      return openFile(file, found.size)
    }
    const [offset = 0, size = 0] = this.#places.subarray(2 * number)
    if (offset === PACKED) throw compressedArchive(this.folder)
    return this.#openRange(offset, size)
  }

  /** Yields the files that were never used. */
  async *unlisted(): AsyncGenerator<UnlistedFile> {
    if (!this.#used.includes(0, 1)) return
    const entries = this.#archive === undefined ? this.#folderPaths.map((path) => ({ path })) : this.#list()
    let number = 0
    for await (const { path } of entries) {
      if (this.#used[++number]) continue
      if (this.#used[this.#namesakes.get(path) ?? 0]) throw unsafePath(path)
      // A file beside a wrapping folder is judged as if it were inside.
      const inner = path.slice(findCommonFolder(path, this.folder).length)
      yield { path, isMisleading: couldPassForResult(inner, (other) => this.#listed.numberOf(other) !== 0) }
    }
  }

  /** The file whose header or content has this offset in the archive. */
  async pathAt(position: number): Promise<string | undefined> {
    for await (const { path, offset, size } of this.#list()) if (offset + size > position) return path
    return undefined
  }

  [Symbol.dispose](): void {
    if (this.#archive !== undefined) closeSync(this.#archive)
    this.#archive = undefined
  }

  async #loadArchive(only: readonly string[] | undefined): Promise<void> {
    this.#archive = openSync(this.#path, 'r')
    let count = 0
    for await (const { path, offset, size, isPacked } of this.#list()) {
      if (only?.includes(path) === false) continue
      this.#add(path, ++count)
      const at = 2 * count
      if (at === this.#places.length) this.#places = new Float64Array(this.#places.buffer.transfer(16 * at))
      this.#places.set([isPacked ? PACKED : offset, size], at)
    }
    this.#used = new Uint8Array(count + 1)
    if (this.#numberOf(HEADER_PATH) === 0)
      this.folder = await findRoot((folder) => listArchiveLevel(this.#list(), folder), 'archive')
  }

  async #loadFolder(): Promise<void> {
    this.folder = await findRoot((folder) => listFolderLevel(join(this.#path, folder)), 'folder')
    for (const { path } of walk(this.#path)) this.#add(path, this.#folderPaths.push(path))
    this.#used = new Uint8Array(this.#folderPaths.length + 1)
  }

  #add(path: string, number: number): void {
    if (number > MAX_ENTRIES) throw invalidRecord(`expected at most ${MAX_ENTRIES} files`)
    const key = toFileKey(path)
    if (this.#numbers.get(key) === 0) this.#numbers.add(key, number)
    else if (this.#namesakes.has(path)) throw unsafePath(path)
    else this.#namesakes.set(path, number)
  }

  #numberOf(path: string): number {
    return this.#namesakes.get(path) ?? this.#numbers.get(toFileKey(path))
  }

  #openRange(start: number, size: number): StoredBytes {
    return openRange((read) => read(this.#archive as number), start, size)
  }

  #list(): AsyncIterable<ZipEntry> {
    return listZipEntries(this.#openRange(0, fstatSync(this.#archive as number).size))
  }
}

function toFileKey(path: string): string {
  return path.normalize().toLowerCase()
}

function findCommonFolder(path: string, folder: string): string {
  let common = folder
  while (!path.startsWith(common)) common = common.slice(0, common.lastIndexOf('/', common.length - 2) + 1)
  return common
}

function unsafePath(path: string): Error {
  return invalidRecord(`the path ${JSON.stringify(path.slice(0, 200))} is unsafe, or occurs twice`)
}
