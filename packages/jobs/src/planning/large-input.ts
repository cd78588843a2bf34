/** Hashes and sends the input of a task with large files in pieces, so that neither the command nor the agent holds it. */
import { createHash } from 'node:crypto'
import { MIB } from '@askee/core/units'
import type { PreparedTask } from '@askee/wasi'
import { createFileChangedError, type InputUploader } from '../campaign/inputs.ts'
import { FileContent } from '../inputs/file-content.ts'
import { tryStat } from '../inputs/files.ts'
import type { JobDefinition } from './combinations.ts'
import type { TaskCommandBuilder } from './invocation.ts'

const MIN_BYTES = MIB
/** A smaller input is sent whole and hashed by the agent, which saves hashing it here. */
const MIN_STREAMED_BYTES = 16 * MIB

/** The digests of a file and of the task's input that contains it. */
export interface InputDigests {
  readonly sourceDigest: string
  readonly digest: string
}

type Part = Uint8Array | FileContent

interface InputLayout {
  /** The task's input file, if it alone identifies the task. */
  readonly source?: Part | undefined
  /** What the seed is a hash of. */
  readonly seedParts: readonly Part[]
  encode(seed: Uint8Array): readonly Part[]
}

/** The input of a task whose files stay on disk until they are sent. */
export class LargeInput {
  /** The length of the encoded input, which is known without reading a file. */
  readonly length: number
  readonly #name: string
  readonly #layout: InputLayout
  #seed: string | undefined
  #digests: InputDigests | undefined

  /** @throws AskeeError `wasi/input` for a misnamed file */
  constructor({ input, label }: JobDefinition, layout: InputLayout) {
    this.#name = input.path ?? `a file of the task ${label}`
    this.#layout = layout
    this.length = layout.encode(new Uint8Array(8)).reduce((sum, part) => sum + part.byteLength, 0)
  }

  /** Reads the files to compute both digests, for a task that may not have to be sent. */
  identify(): InputDigests {
    this.#digests ??= this.#withSourceDigest(this.#hash(this.#parts()))
    return this.#digests
  }

  /** @throws AskeeError `cli/usage` if a file has changed since it was planned or last sent */
  async upload(send: InputUploader): Promise<InputDigests> {
    const parts = this.#parts()
    if (this.length >= MIN_STREAMED_BYTES) return this.#stream(parts, send)
    const digest = await send(parts.map((part) => (part instanceof FileContent ? part.read() : part)))
    this.#digests ??= this.#withSourceDigest(digest)
    if (digest !== this.#digests.digest) throw createFileChangedError(this.#name)
    return this.#digests
  }

  async #stream(parts: readonly Part[], send: InputUploader): Promise<InputDigests> {
    const digests = this.identify()
    async function* content(): AsyncGenerator<Uint8Array> {
      for (const part of parts) yield* part instanceof FileContent ? part.stream() : [part]
    }
    // The agent refuses changed content too, but cannot name the file.
    await send({ digest: digests.digest, length: this.length, content }).finally(() => {
      for (const part of parts) if (part instanceof FileContent) part.assertUnchanged()
    })
    return digests
  }

  #parts(): readonly Part[] {
    this.#seed ??= hashParts(this.#layout.seedParts)
    return this.#layout.encode(Buffer.from(this.#seed, 'hex'))
  }

  #withSourceDigest(digest: string): InputDigests {
    const { source } = this.#layout
    return { digest, sourceDigest: source === undefined ? digest : this.#hash([source]) }
  }

  /** Reuses the seed, which is often the hash of the input file alone. */
  #hash(parts: readonly Part[]): string {
    const { seedParts } = this.#layout
    const isSeed = parts.length === seedParts.length && parts.every((part, i) => part === seedParts[i])
    return (isSeed && this.#seed) || hashParts(parts)
  }
}

/** Returns a function that returns a job's {@link LargeInput}, or undefined if its input is small or comes from a pipe. */
export async function createLargeInputFinder(
  kind: PreparedTask['kind'],
  invocation: TaskCommandBuilder,
): Promise<(job: JobDefinition) => LargeInput | undefined> {
  const { encodeProgramInputParts } = await import('@askee/wasi')
  return (job) => {
    const { path, isFolder = false } = job.input
    const isFile = path !== null && !isFolder
    const found = isFile && path !== '/dev/stdin' ? tryStat(path) : undefined
    const hasOtherFiles = kind !== 'task' && (isFolder || job.cells.some(({ file }) => file !== undefined))
    if ((isFile && !found?.isFile()) || (!hasOtherFiles && (found?.size ?? 0) < MIN_BYTES)) return undefined
    let fileBytes = 0
    const open = (file: string): Part => {
      const opened = new FileContent(file)
      fileBytes += opened.byteLength
      return opened
    }
    const content = isFile ? open(path) : job.input.read()
    if (kind === 'task') return new LargeInput(job, { seedParts: [content], encode: () => [content] })
    const { seedParts, ...input } = invocation.describeInput(job, content, open)
    if (fileBytes < MIN_BYTES) return undefined
    return new LargeInput(job, {
      source: job.label === '' && !isFolder ? content : undefined,
      seedParts,
      encode: (seed) => encodeProgramInputParts({ ...input, seed }),
    })
  }
}

function hashParts(parts: readonly Part[]): string {
  const hash = createHash('sha256')
  for (const part of parts) {
    if (part instanceof FileContent) part.addTo(hash)
    else hash.update(part)
  }
  return hash.digest('hex')
}
