/** Sends a large input file with one read, one hash and no copy in this process. The agent computes the task's digest. */
import { createHash } from 'node:crypto'
import { accessSync, constants, type Stats } from 'node:fs'
import { digestOf } from '@askee/core'
import { MIB } from '@askee/core/units'
import type { PreparedTask } from '@askee/wasi'
import { assertInputSize, createFileChangedError, type InputUploader } from '../campaign/inputs.ts'
import { createUnreadableFileError } from '../errors.ts'
import { tryStat } from '../inputs/files.ts'
import type { JobDefinition } from './combinations.ts'
import type { TaskCommandBuilder } from './invocation.ts'

const MIN_BYTES = MIB

/** The digests of a file and of the task's input that contains it. */
export interface InputDigests {
  readonly sourceDigest: string
  readonly digest: string
}

type Encoder = (job: JobDefinition, bytes: Uint8Array, digest: string) => readonly Uint8Array[]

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
    const { sourceDigest, parts } = this.#read()
    const digest = await send(parts)
    this.#digests ??= { sourceDigest, digest }
    if (digest !== this.#digests.digest) throw createFileChangedError(this.#job.input.path ?? '')
    return this.#digests
  }

  #read(): { sourceDigest: string; parts: readonly Uint8Array[] } {
    const path = this.#job.input.path ?? ''
    const source = this.#job.input.read()
    if (source.byteLength !== this.#stats.size || tryStat(path)?.mtimeMs !== this.#stats.mtimeMs)
      throw createFileChangedError(path)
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
