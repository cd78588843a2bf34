/**
 * Sends a large input file with one read, one hash and no copy in this process. The agent computes the task's digest. A very large
 * file is hashed first and then streamed, so that neither process holds it.
 */
import { createHash, type Hash } from 'node:crypto'
import { accessSync, closeSync, constants, openSync, readSync, type Stats } from 'node:fs'
import { digestOf } from '@askee/core'
import { MIB } from '@askee/core/units'
import type { PreparedTask } from '@askee/wasi'
import { assertInputSize, createFileChangedError, type InputUploader, readAgain } from '../campaign/inputs.ts'
import { createUnreadableFileError } from '../errors.ts'
import { tryStat } from '../inputs/files.ts'
import type { JobDefinition } from './combinations.ts'
import type { TaskCommandBuilder } from './invocation.ts'

const MIN_BYTES = MIB
const MIN_STREAMED_BYTES = 64 * MIB

/** The digests of a file and of the task's input that contains it. */
export interface InputDigests {
  readonly sourceDigest: string
  readonly digest: string
}

type Encoder = (job: JobDefinition, bytes: Uint8Array, digest: string) => readonly Uint8Array[]

/** The parts of an encoded input, with a marker in place of the file's content. */
type Layout = readonly (Uint8Array | 'file')[]

/** The input of a task that consists of one large file. */
export class LargeInput {
  /** The length of the encoded input, which is known without reading the file. */
  readonly length: number
  readonly #job: JobDefinition
  readonly #encode: Encoder
  readonly #stats: Stats
  #digests: InputDigests | undefined

  /** @throws AskeeError the errors of an unreadable, oversized or misnamed input */
  constructor(job: JobDefinition, stats: Stats, encode: Encoder) {
    const { size } = stats
    this.#stats = stats
    const path = job.input.path ?? ''
    this.#job = job
    this.#encode = encode
    assertInputSize(path, size)
    try {
      accessSync(path, constants.R_OK)
    } catch (error) {
      throw createUnreadableFileError(path, error)
    }
    const placeholder = new Uint8Array()
    const parts = encode(job, placeholder, digestOf(placeholder))
    this.length = parts.reduce((sum, part) => sum + (part === placeholder ? size : part.byteLength), 0)
  }

  /** Reads the file to compute both digests, for a task that may not have to be sent. */
  identify(): InputDigests {
    if (this.#isStreamed) return this.#identifyInPieces()
    const { sourceDigest, parts } = this.#read()
    const isBare = parts.length === 1
    const digest = isBare
      ? sourceDigest
      : parts.reduce((hash, part) => hash.update(part), createHash('sha256')).digest('hex')
    this.#digests = { sourceDigest, digest }
    return this.#digests
  }

  /** @throws AskeeError `cli/usage` if the file has changed since it was planned or last sent */
  async upload(send: InputUploader): Promise<InputDigests> {
    if (this.#isStreamed) return this.#stream(send)
    const { sourceDigest, parts } = this.#read()
    const digest = await send(parts)
    this.#digests ??= { sourceDigest, digest }
    if (digest !== this.#digests.digest) throw createFileChangedError(this.#job.input.path ?? '')
    return this.#digests
  }

  /** A task with parameters derives its seed from the file's bytes, and not from their digest. */
  get #isStreamed(): boolean {
    return this.#stats.size >= MIN_STREAMED_BYTES && this.#job.cells.length === 0
  }

  #identifyInPieces(): InputDigests {
    const sourceDigest = this.#hash(['file'])
    const layout = this.#layout(sourceDigest)
    this.#digests = { sourceDigest, digest: layout.length === 1 ? sourceDigest : this.#hash(layout) }
    return this.#digests
  }

  async #stream(send: InputUploader): Promise<InputDigests> {
    const digests = this.#digests ?? this.#identifyInPieces()
    const [path, { size }] = [this.#job.input.path ?? '', this.#stats]
    const layout = this.#layout(digests.sourceDigest)
    async function* content(): AsyncGenerator<Uint8Array> {
      for (const part of layout) yield* part === 'file' ? readAgain(path, size) : [part]
    }
    // The agent refuses changed content too, but cannot name the file.
    await send({ digest: digests.digest, length: this.length, content }).finally(() =>
      this.#assertUnchanged(),
    )
    return digests
  }

  #layout(sourceDigest: string): Layout {
    // The encoder uses only its length, and untouched pages take no memory.
    const placeholder = new Uint8Array(this.#stats.size)
    return this.#encode(this.#job, placeholder, sourceDigest).map((part) =>
      part === placeholder ? 'file' : part,
    )
  }

  #hash(layout: Layout): string {
    const hash = createHash('sha256')
    for (const part of layout) {
      if (part === 'file') hashFile(hash, this.#job.input.path ?? '')
      else hash.update(part)
    }
    this.#assertUnchanged()
    return hash.digest('hex')
  }

  #assertUnchanged(): void {
    const path = this.#job.input.path ?? ''
    const { size, mtimeMs } = tryStat(path) ?? {}
    if (size !== this.#stats.size || mtimeMs !== this.#stats.mtimeMs) throw createFileChangedError(path)
  }

  #read(): { sourceDigest: string; parts: readonly Uint8Array[] } {
    const source = this.#job.input.read()
    this.#assertUnchanged()
    const sourceDigest = this.#digests?.sourceDigest ?? digestOf(source)
    return { sourceDigest, parts: this.#encode(this.#job, source, sourceDigest) }
  }
}

/** Returns a function that returns a job's {@link LargeInput}, or undefined if the job has any other input. */
export async function createLargeInputFinder(
  kind: PreparedTask['kind'],
  invocation: TaskCommandBuilder,
): Promise<(job: JobDefinition) => LargeInput | undefined> {
  const { encodeProgramInputParts } = await import('@askee/wasi')
  const encode: Encoder = (job, bytes, digest) =>
    kind === 'task'
      ? [bytes]
      : encodeProgramInputParts(invocation.programInput(job, bytes, undefined, digest))
  return (job) => {
    const { path } = job.input
    const found = path === null || path === '/dev/stdin' || job.label !== '' ? undefined : tryStat(path)
    return found?.isFile() && found.size >= MIN_BYTES ? new LargeInput(job, found, encode) : undefined
  }
}

function hashFile(hash: Hash, path: string): void {
  const buffer = new Uint8Array(MIB)
  let file: number | undefined
  try {
    file = openSync(path, 'r')
    for (let length = readSync(file, buffer); length > 0; length = readSync(file, buffer))
      hash.update(buffer.subarray(0, length))
  } catch (error) {
    throw createUnreadableFileError(path, error)
  } finally {
    if (file !== undefined) closeSync(file)
  }
}
