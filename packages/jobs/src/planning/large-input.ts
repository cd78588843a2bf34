/** Hashes and sends the input of a task with large files in pieces, so that neither the command nor the agent holds it. */
import { createHash } from 'node:crypto'
import { MIB } from '@askee/core/units'
import type { PreparedTask } from '@askee/wasi'
import { createFileChangedError, type InputUploader } from '../campaign/inputs.ts'
import { FileContent } from '../inputs/file-content.ts'
import { tryStat } from '../inputs/files.ts'
import type { JobDefinition } from './combinations.ts'
import type { TaskConditions } from './conditions.ts'
import type { TaskCommandBuilder } from './invocation.ts'

const MIN_BYTES = MIB
/** A smaller input is sent whole and hashed by the agent, which saves hashing it here. */
const MIN_STREAMED_BYTES = 16 * MIB

/** The digests of a file, and of the task's input that contains it, in the form that the task's key covers. */
interface InputDigests {
  readonly sourceDigest: string
  readonly keyedDigest: string
}

type Part = Uint8Array | FileContent

interface InputLayout {
  /** The task's input file, if it alone identifies the task. */
  readonly source?: Part | undefined
  /** What the seed is a hash of. */
  readonly seedParts: readonly Part[]
  readonly fileOrder: string
  encode(seed: Uint8Array, conditions?: TaskConditions): readonly Part[]
}

/** The input of a task whose files stay on disk until they are sent. */
export class LargeInput {
  readonly fileOrder: string
  readonly #name: string
  readonly #layout: InputLayout
  #seed: string | undefined
  #digests: InputDigests | undefined

  constructor({ input, label }: JobDefinition, layout: InputLayout) {
    this.fileOrder = layout.fileOrder
    this.#name = input.path ?? `a file of the task ${label}`
    this.#layout = layout
  }

  /**
   * Returns the length of the encoded input, without reading a file.
   * @throws AskeeError `wasi/input` for a misnamed file
   */
  measure(conditions: TaskConditions | undefined): number {
    return this.#layout.encode(new Uint8Array(8), conditions).reduce((sum, part) => sum + part.byteLength, 0)
  }

  /** Reads the files to compute both digests. */
  identify(): InputDigests {
    if (this.#digests !== undefined) return this.#digests
    const { source } = this.#layout
    const keyedDigest = this.#hash(this.#parts())
    this.#digests = { keyedDigest, sourceDigest: source === undefined ? keyedDigest : this.#hash([source]) }
    return this.#digests
  }

  /** Reads the files to compute the digest of what is sent. */
  digest(conditions: TaskConditions | undefined): string {
    return this.#hash(this.#parts(conditions))
  }

  /**
   * Sends the input, and returns its digest.
   * @param known that digest, or empty
   * @throws AskeeError `cli/usage` if a file has changed since it was planned or last sent
   */
  async upload(send: InputUploader, conditions: TaskConditions | undefined, known: string): Promise<string> {
    const [parts, length] = [this.#parts(conditions), this.measure(conditions)]
    if (length < MIN_STREAMED_BYTES) {
      const digest = await send(parts.map((part) => (part instanceof FileContent ? part.read() : part)))
      if (known !== '' && digest !== known) throw createFileChangedError(this.#name)
      return digest
    }
    async function* content(): AsyncGenerator<Uint8Array> {
      for (const part of parts) yield* part instanceof FileContent ? part.stream() : [part]
    }
    // The agent refuses changed content too, but cannot name the file.
    return send({ digest: known || this.#hash(parts), length, content }).finally(() => {
      for (const part of parts) if (part instanceof FileContent) part.assertUnchanged()
    })
  }

  #parts(conditions?: TaskConditions): readonly Part[] {
    this.#seed ??= hashParts(this.#layout.seedParts)
    return this.#layout.encode(Buffer.from(this.#seed, 'hex'), conditions)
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
    if (kind === 'task')
      return new LargeInput(job, { seedParts: [content], fileOrder: '', encode: () => [content] })
    const { seedParts, ...input } = invocation.describeInput(job, content, open)
    if (fileBytes < MIN_BYTES) return undefined
    return new LargeInput(job, {
      source: job.label === '' && !isFolder ? content : undefined,
      seedParts,
      fileOrder: invocation.identifyFileOrder(input.files ?? []),
      encode: (seed, conditions) =>
        encodeProgramInputParts(invocation.withConditions({ ...input, seed }, conditions)),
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
