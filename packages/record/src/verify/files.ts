/** Reads the files of a record in place, from its archive or its unpacked folder. Reads are synchronous, because most are tiny. */
import { closeSync, fstatSync, opendirSync, openSync, readSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { toFileError } from '@askee/core'
import { invalidRecord, type StoredBytes } from '../bytes.ts'
import { PathTable } from '../format/paths.ts'
import { listZipEntries, type ZipEntry } from '../zip/reader.ts'

const MAX_ENTRIES = 5_000_000
/** What macOS adds to a folder that is opened. */
const FINDER_FILE = /(?:^|\/)\.DS_Store$/

/** @param use provides a file descriptor for one read */
function openRange(use: <T>(read: (file: number) => T) => T, start: number, size: number): StoredBytes {
  return {
    size,
    async read(offset, length) {
      const bytes = Buffer.allocUnsafe(Math.max(0, Math.min(length, size - offset)))
      for (let at = 0; at < bytes.byteLength; ) {
        const count = use((file) => readSync(file, bytes, at, bytes.byteLength - at, start + offset + at))
        if (count === 0) throw invalidRecord('a file was changed while it was read')
        at += count
      }
      return bytes
    },
  }
}

export function openFile(path: string, size: number): StoredBytes {
  const use = <T>(read: (file: number) => T): T => {
    const file = openSync(path, 'r')
    try {
      return read(file)
    } finally {
      closeSync(file)
    }
  }
  return openRange(use, 0, size)
}

/** Yields everything below a folder that is not a folder, with `/` in its path. It enters no link. */
export function* walk(root: string, folder = ''): Generator<{ path: string; isFile: boolean }> {
  using directory = opendirSync(join(root, folder))
  for (let entry = directory.readSync(); entry !== null; entry = directory.readSync()) {
    if (entry.isDirectory()) yield* walk(root, `${folder}${entry.name}/`)
    else yield { path: folder + entry.name, isFile: entry.isFile() }
  }
}

export class RecordFiles implements Disposable {
  readonly #root: string
  readonly #paths = new PathTable()
  /** By the number of a file: its offset in the archive, and its size. */
  #places = new Float64Array(64)
  #used = new Uint8Array()
  #archive: number | undefined

  private constructor(root: string) {
    this.#root = root
  }

  /**
   * @param only the files that will be used. Listing all takes memory for each
   * @throws AskeeError `record/invalid`, `file/*`
   */
  static async open(path: string, only?: readonly string[]): Promise<RecordFiles> {
    const files = new RecordFiles(path)
    try {
      const found = statSync(path)
      if (found.isFile()) files.#archive = openSync(path, 'r')
      else if (!found.isDirectory()) throw invalidRecord('expected a file or a folder')
      for await (const entry of files.#list()) if (only?.includes(entry.path) ?? true) files.#add(entry)
      files.#used = new Uint8Array(files.#paths.size + 1)
      return files
    } catch (error) {
      files[Symbol.dispose]()
      throw toFileError(error, path) ?? error
    }
  }

  /** Opens a file, and marks it as a part of the record. Only a listed path is opened, and those are all safe. */
  use(path: string): StoredBytes | undefined {
    const number = this.#paths.numberOf(path)
    if (number === 0) return undefined
    this.#used[number] = 1
    const [offset = 0, size = 0] = this.#places.subarray(2 * number)
    return this.#archive === undefined
      ? openFile(join(this.#root, path), size)
      : this.#openRange(offset, size)
  }

  async *unused(): AsyncGenerator<string> {
    if (!this.#used.includes(0, 1)) return
    for await (const { path } of this.#list()) {
      const isHarmless = this.#archive === undefined && FINDER_FILE.test(path)
      if (!isHarmless && !this.#used[this.#paths.numberOf(path)]) yield path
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

  #openRange(start: number, size: number): StoredBytes {
    return openRange((read) => read(this.#archive as number), start, size)
  }

  #list(): AsyncIterable<ZipEntry> | Iterable<ZipEntry> {
    if (this.#archive === undefined) return listFolder(this.#root)
    return listZipEntries(this.#openRange(0, fstatSync(this.#archive).size))
  }

  #add({ path, offset, size }: ZipEntry): void {
    if (this.#paths.size === MAX_ENTRIES) throw invalidRecord(`expected at most ${MAX_ENTRIES} files`)
    if (!this.#paths.add(path))
      throw invalidRecord(`the path ${JSON.stringify(path.slice(0, 200))} is unsafe, or occurs twice`)
    const at = 2 * this.#paths.size
    if (at === this.#places.length) this.#places = new Float64Array(this.#places.buffer.transfer(16 * at))
    this.#places.set([offset, size], at)
  }
}

function* listFolder(root: string): Generator<ZipEntry> {
  for (const { path, isFile } of walk(root)) {
    if (!isFile) throw invalidRecord(`${JSON.stringify(path)} is not a regular file`)
    yield { path, offset: 0, size: statSync(join(root, path)).size }
  }
}
