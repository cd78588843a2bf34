import { createHash } from 'node:crypto'
import { statSync } from 'node:fs'
import { join } from 'node:path'
import { MAX_INPUT_BYTES, MAX_MODULE_BYTES } from '@askee/compute-protocol/names'
import { IMAGE_CHUNK_BYTES } from '@askee/compute-protocol/shared-image'
import { type Digest, digestOf, getOrInsert, sha256, toFileError } from '@askee/core'
import { MAX_OUTPUT_BYTES, MAX_SHARED_BYTES } from '@askee/sandbox'
import { buffered, concatenated, digestOfChunks, inMemory, readChunks, type StoredBytes } from '../bytes.ts'
import { type ContentKind, FRAME, type Layout, layoutOf, withExitCode, ZEROS } from '../format/layout.ts'
import { dataFolder } from '../format/paths.ts'
import { type Content, type FileRef, MAX_FRAME_BYTES } from '../format/schema.ts'
import type { Described } from '../format/summary.ts'
import { openFile, walk } from './disk.ts'
import type { RecordFiles } from './files.ts'

const MAX_BYTES = {
  module: MAX_MODULE_BYTES,
  input: MAX_INPUT_BYTES,
  output: MAX_OUTPUT_BYTES,
  shared: MAX_SHARED_BYTES,
}
const NAMES = { module: 'the program', input: 'the input', output: 'the result', shared: 'the shared data' }
const EMPTY = inMemory(new Uint8Array())
const ZERO_BYTES: StoredBytes = {
  size: Number.POSITIVE_INFINITY,
  read: async (_, length) => new Uint8Array(length),
}

/** A part of the record that is not what it should be. The message completes the name of its task. */
export class Difference extends Error {}

export interface OpenContent extends Described {
  /** Absent if the content is lost, or if one of its files was left out and has not been supplied. */
  readonly sources?: { readonly frame: StoredBytes; readonly files: readonly StoredBytes[] }
}

/** Finds the files of a module, an input, an output or shared data, and verifies them. Its methods throw {@link Difference}. */
export class ContentReader {
  readonly #files: RecordFiles
  /** The files of the folders with left-out inputs, by size. A file moves to the next map once its digest is needed. */
  readonly #supplied = new Map<number, string[]>()
  readonly #suppliedByDigest = new Map<Digest, string>()

  constructor(files: RecordFiles, folders: readonly string[]) {
    this.#files = files
    for (const folder of folders) {
      try {
        for (const { path } of walk(folder)) {
          const found = statSync(join(folder, path), { throwIfNoEntry: false })
          if (found?.isFile()) getOrInsert(this.#supplied, found.size, () => []).push(join(folder, path))
        }
      } catch (error) {
        throw toFileError(error, folder) ?? error
      }
    }
  }

  async open(kind: ContentKind, content: Content): Promise<OpenContent> {
    const { stored } = content
    if (stored === undefined) return { content, layout: undefined }
    const frame =
      typeof stored.frame === 'object'
        ? await this.#readFrame(stored.frame)
        : stored.frame === undefined
          ? undefined
          : Buffer.from(stored.frame, 'base64')
    const layout = stored.bytes <= MAX_BYTES[kind] ? layoutOf(kind, stored.bytes, frame) : undefined
    if (
      layout?.files.length !== stored.files.length ||
      layout.files.some(({ size }, i) => size !== stored.files[i]?.bytes)
    )
      throw new Difference(`${NAMES[kind]} does not match its list of files`)
    const files: StoredBytes[] = []
    for (const file of stored.files) {
      const source =
        file.path === undefined ? await this.#findLeftOut(kind, file) : this.#use(file.path, file.bytes)
      if (source !== undefined) files.push(source)
    }
    if (files.length < stored.files.length) return { content, layout }
    const isWholeOutput = kind === 'output' && frame === undefined
    return {
      content,
      layout: isWholeOutput ? await withExitCode(layout, buffered(files[0] as StoredBytes)) : layout,
      sources: { frame: frame ? inMemory(frame) : EMPTY, files },
      readStart: (file, length) => (files[file] as StoredBytes).read(0, length),
    }
  }

  /**
   * Verifies each file, and then the data that they form.
   * @param resultPathOf where an output's file belongs, unless it is stored by its content
   */
  async verify(
    kind: ContentKind,
    opened: OpenContent,
    resultPathOf?: (file: number, name: string) => string,
  ): Promise<void> {
    const { content, layout, sources } = opened
    const files = content.stored?.files ?? []
    const hashes = files.map(() => createHash('sha256'))
    const whole = kind === 'shared' ? createImageHash() : createHash('sha256')
    if (layout !== undefined && sources !== undefined) {
      const all = sources.files.map((file, i) => (layout.files[i]?.at === undefined ? buffered(file) : file))
      for (const { source, offset, length } of layout.segments())
        for await (const chunk of readChunks(sourceOf(source, sources.frame, all), offset, length)) {
          whole.update(chunk)
          hashes[source]?.update(chunk)
        }
    }
    for (const [i, { path, bytes, sha256: digest }] of files.entries()) {
      if (path === undefined && sources === undefined) continue
      const actual = sources
        ? hashes[i]?.digest('hex')
        : await digestOfChunks(readChunks(this.#use(path as string, bytes)))
      if (actual !== digest) throw new Difference(`${path ?? NAMES[kind]} was changed`)
      if (
        path !== undefined &&
        !path.startsWith(dataFolder(digest)) &&
        path !== resultPathOf?.(i, layout?.files[i]?.name ?? '')
      )
        throw new Difference(`${NAMES[kind]} is stored under another's name, ${path}`)
    }
    if (sources !== undefined && whole.digest('hex') !== content.sha256)
      throw new Difference(`${NAMES[kind]} does not have its digest`)
  }

  #use(path: string, bytes: number): StoredBytes {
    const file = this.#files.use(path)
    if (file?.size !== bytes) throw new Difference(`${path} ${file ? 'was changed' : 'is missing'}`)
    return file
  }

  async #readFrame({ path = '', bytes, sha256: digest }: FileRef): Promise<Uint8Array> {
    const frame = await this.#use(path, bytes).read(0, MAX_FRAME_BYTES)
    if (bytes > MAX_FRAME_BYTES || digestOf(frame) !== digest || !path.startsWith(dataFolder(digest)))
      throw new Difference(`${path} was changed`)
    return frame
  }

  async #findLeftOut(
    kind: ContentKind,
    { bytes, sha256: digest }: FileRef,
  ): Promise<StoredBytes | undefined> {
    if (bytes === 0) return EMPTY
    if (kind !== 'input' && kind !== 'shared') throw new Difference(`a file of ${NAMES[kind]} is missing`)
    const unread = this.#supplied.get(bytes) ?? []
    while (!this.#suppliedByDigest.has(digest)) {
      const path = unread.pop()
      if (path === undefined) return undefined
      this.#suppliedByDigest.set(await digestOfChunks(readChunks(openFile(path, bytes))), path)
    }
    return openFile(this.#suppliedByDigest.get(digest) as string, bytes)
  }
}

function sourceOf(source: number, frame: StoredBytes, files: readonly StoredBytes[]): StoredBytes {
  return source === FRAME ? frame : source === ZEROS ? ZERO_BYTES : (files[source] as StoredBytes)
}

/** The bytes that a task receives, or undefined if some are absent. */
export function joinContent({ layout, sources }: OpenContent): StoredBytes | undefined {
  if (sources === undefined) return undefined
  const segments = Array.from((layout as Layout).segments())
  return concatenated(
    segments.map((one) => ({ ...one, source: sourceOf(one.source, sources.frame, sources.files) })),
  )
}

/** Shared data is named by the digest of its chunks' digests. */
function createImageHash(): { update(bytes: Uint8Array): void; digest(encoding: 'hex'): string } {
  const digests: Buffer[] = []
  let [chunk, filled] = [createHash('sha256'), 0]
  return {
    update(bytes) {
      for (let at = 0; at < bytes.byteLength;) {
        const part = bytes.subarray(at, at + IMAGE_CHUNK_BYTES - filled)
        chunk.update(part)
        at += part.byteLength
        filled = (filled + part.byteLength) % IMAGE_CHUNK_BYTES
        if (filled > 0) continue
        digests.push(chunk.digest())
        chunk = createHash('sha256')
      }
    },
    digest: (encoding) =>
      sha256(Buffer.concat(filled > 0 ? [...digests, chunk.digest()] : digests)).toString(encoding),
  }
}
