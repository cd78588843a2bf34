import { createHash } from 'node:crypto'
import { crc32 } from 'node:zlib'
import type { Digest } from '@askee/core'
import { asBuffer, buffered, type Chunks, readChunks, type StoredBytes } from '../bytes.ts'
import {
  type ContentKind,
  type LaidOutFile,
  type Layout,
  layoutOf,
  readFrame,
  withExitCode,
} from '../format/layout.ts'
import { dataPath, PathTable } from '../format/paths.ts'
import type { FileRef } from '../format/schema.ts'
import type { Described } from '../format/summary.ts'
import { ZipWriter } from '../zip/writer.ts'

/** A larger frame gets a file. */
const MAX_INLINE_FRAME_BYTES = 4096
/** Askee's Python runtime and its own code, which a reader could not supply. */
const RUNTIME_FILE = /^(?:usr\/local\/lib|usr\/share\/askee|\.askee)\//

/** Yields the bytes of the archive, and returns what the index says about them. */
export type Writing<Result> = AsyncGenerator<Uint8Array, Result>

/** Data, split into its files. */
export interface Split {
  readonly size: number
  readonly frame: Uint8Array | undefined
  readonly layout: Layout
  read(file: number): AsyncIterable<Uint8Array>
}

/** @param mayHaveFrame false for the plain bytes of a module that is no WASI program */
export async function split(kind: ContentKind, stored: StoredBytes, mayHaveFrame: boolean): Promise<Split> {
  const { size } = stored
  const data = buffered(stored)
  const frame = mayHaveFrame ? await readFrame(kind, data) : undefined
  const framed = frame && layoutOf(kind, size, frame)
  const whole = layoutOf(kind, size, undefined) as Layout
  const layout = framed ?? (kind === 'output' ? await withExitCode(whole, data) : whole)
  async function* read(file: number): AsyncGenerator<Uint8Array> {
    const { at, size: length = 0 } = layout.files[file] ?? {}
    if (at !== undefined || length === 0) return yield* readChunks(data, at, length)
    let position = 0
    for (const segment of layout.segments()) {
      if (segment.source === file) yield* readChunks(data, position, segment.length)
      position += segment.length
    }
  }
  return { size, frame: framed && frame, layout, read }
}

/** Describes data for reading, without adding it to the archive. */
export function preview(data: Split | undefined, isReadable = true): Described {
  const content = { sha256: '' as Digest }
  if (data === undefined || !isReadable) return { content, layout: data?.layout }
  return { content, layout: data.layout, readStart: (file, length) => readStart(data.read(file), length) }
}

interface Placement {
  /** Gives the files of an output their paths. */
  readonly resultPathOf?: (file: number, name: string) => string
  /** The names of further files to leave out. */
  readonly leftOut?: ReadonlySet<string>
}

/** Adds files to the archive. Each is read twice, because its header and its path depend on its content. */
export class ContentWriter {
  readonly zip: ZipWriter
  /** The path of the entry that is being written. */
  current = ''
  readonly #folders = new Set<string>()
  readonly #maxInputBytes: number
  readonly #paths = new PathTable()

  constructor(created: Date, maxInputBytes = Number.POSITIVE_INFINITY) {
    this.zip = new ZipWriter(created)
    this.#maxInputBytes = maxInputBytes
  }

  async *file(path: string, read: () => Chunks): Writing<Digest> {
    const { bytes, sha256, crc } = await measure(read())
    yield* this.#entry(path, bytes, crc, read())
    return sha256
  }

  /** Whether a file is too large to be included. */
  isLeftOut(kind: ContentKind, { name, size }: LaidOutFile): boolean {
    const isInput = kind === 'input' || (kind === 'shared' && !RUNTIME_FILE.test(name))
    return isInput && size > this.#maxInputBytes
  }

  async *content(
    kind: ContentKind,
    sha256: Digest,
    data: Split | undefined,
    { resultPathOf, leftOut }: Placement = {},
  ): Writing<Described> {
    if (data === undefined) return { content: { sha256 }, layout: undefined }
    const { layout, frame } = data
    const files: FileRef[] = []
    for (const [i, { name, size }] of layout.files.entries()) {
      const read = (): Chunks => data.read(i)
      // Empty standard input and standard error get no file, and neither do the findings of a task's report.
      const isNeedless = size === 0 && (kind !== 'output' || i === 1 || name.startsWith('.askee-report/'))
      if (isNeedless || leftOut?.has(name) || this.isLeftOut(kind, { name, size })) {
        const { bytes, sha256: digest } = await measure(read())
        files.push({ bytes, sha256: digest })
      } else files.push(yield* this.#store(read, name, resultPathOf?.(i, name)))
    }
    const isInline = frame === undefined || (kind !== 'shared' && frame.byteLength <= MAX_INLINE_FRAME_BYTES)
    const stored = isInline
      ? frame && asBuffer(frame).toString('base64')
      : yield* this.#store(() => [frame], 'frame')
    return { ...preview(data), content: { sha256, stored: { bytes: data.size, frame: stored, files } } }
  }

  /** The metadata names the outermost folders, and RO-Crate's validator expects an entry for each of those. */
  async *#entry(path: string, bytes: number, crc: number, content: Chunks): Writing<void> {
    const folder = path.slice(0, path.indexOf('/') + 1)
    this.current = path
    if (folder !== '' && !this.#folders.has(folder)) yield* this.zip.entry(folder, 0, 0, [])
    this.#folders.add(folder)
    yield* this.zip.entry(path, bytes, crc, content)
  }

  async *#store(read: () => Chunks, name: string, wanted?: string): Writing<FileRef & { path: string }> {
    const { bytes, sha256, crc } = await measure(read())
    const isWanted = wanted !== undefined && this.#paths.add(wanted)
    const path = isWanted ? wanted : dataPath(sha256, name)
    // A path with the digest can collide only with a file of the same content.
    if (isWanted || this.#paths.add(path)) yield* this.#entry(path, bytes, crc, read())
    return { bytes, sha256, path }
  }
}

async function readStart(chunks: Chunks, length: number): Promise<Uint8Array> {
  const pieces: Uint8Array[] = []
  let size = 0
  for await (const chunk of chunks) {
    pieces.push(chunk)
    size += chunk.byteLength
    if (size >= length) break
  }
  return Buffer.concat(pieces, Math.min(size, length))
}

async function measure(chunks: Chunks): Promise<{ bytes: number; sha256: Digest; crc: number }> {
  const hash = createHash('sha256')
  let [bytes, crc] = [0, 0]
  for await (const chunk of chunks) {
    if (chunk.byteLength === 0) continue
    hash.update(chunk)
    crc = crc32(chunk, crc)
    bytes += chunk.byteLength
  }
  return { bytes, sha256: hash.digest('hex') as Digest, crc }
}
