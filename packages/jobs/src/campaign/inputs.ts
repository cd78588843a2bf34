import { createHash } from 'node:crypto'
import { channel } from 'node:diagnostics_channel'
import { createReadStream, readFileSync, type Stats, statSync } from 'node:fs'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import type { CampaignSubmission } from '@askee/client'
import { AskeeError, digestOf } from '@askee/core'
import { escapeTerminalText } from '@askee/core/text'
import { MIB } from '@askee/core/units'
import { createUnreadableFileError, usageError } from '../errors.ts'
import { type Emit, withProgress } from '../events.ts'
import type { JobHost } from '../host.ts'

export const MAX_INPUT_BYTES = 256 * MIB
/** Inputs up to this size are sent inline in the submit request, which is far faster than separate uploads. */
export const MAX_INLINE_INPUT_BYTES = 16 * 1024
/** Maximum total size of the inline inputs of one request. */
export const MAX_INLINE_TOTAL_BYTES = 32 * MIB
/** The agent rounds the disk space of each input up to whole file system blocks of at least this size. */
const DISK_BLOCK_BYTES = 4096
/** The number of concurrent uploads, so that reading some inputs overlaps with the agent storing others. */
const PARALLEL_UPLOADS = 16
/** Reports the size of each piece that is sent, so that the process can pace its garbage collector. */
const bulkData = channel('askee:bulk-data')

export interface TaskInput {
  readonly digest: string
  readonly length: number
  /** The input's bytes or, if they are not kept in memory, a function that reads them from the file again. */
  readonly content: Uint8Array | (() => AsyncIterable<Uint8Array>)
}

/** Stores an input in the agent, and returns its digest. The agent holds one that is given as pieces in memory. */
export type InputUploader = (input: readonly Uint8Array[] | TaskInput) => Promise<string>

/** An input that is read only when it is sent. */
export interface DeferredInput {
  /** Empty until the input has been read. */
  readonly digest: string
  readonly length: number
  /** Reads and sends the input, and sets `digest`. */
  upload(send: InputUploader): Promise<void>
}

export type CampaignInput = TaskInput | DeferredInput

export function inputFromBytes(content: Uint8Array): TaskInput {
  return { digest: digestOf(content), length: content.byteLength, content }
}

/**
 * Reads the input files one at a time, so that errors are found before anything is sent.
 * @throws AskeeError `cli/usage` naming the file that cannot be an input, and why
 */
export async function readInputs(paths: readonly string[], emit: Emit): Promise<TaskInput[]> {
  const sizes = paths.map(inputFileSize)
  return withProgress(emit, async (progress) => {
    const inputs: TaskInput[] = []
    let cachedBytes = 0
    for (const [i, path] of paths.entries()) {
      progress({ step: 'read-inputs', done: i, total: paths.length })
      const size = sizes[i] ?? null
      const isKept =
        size === null || (size <= MAX_INLINE_INPUT_BYTES && cachedBytes + size <= MAX_INLINE_TOTAL_BYTES)
      if (isKept) cachedBytes += size ?? 0
      try {
        inputs.push(isKept ? readWhole(path) : await readStreaming(path))
      } catch (error) {
        throw error instanceof AskeeError ? error : createUnreadableFileError(path, error)
      }
    }
    return inputs
  })
}

/** The size of an input file, or null for a pipe. @throws AskeeError `cli/usage` if the path cannot be an input */
export function inputFileSize(path: string): number | null {
  let found: Stats
  try {
    found = statSync(path)
  } catch (error) {
    throw createUnreadableFileError(path, error)
  }
  if (found.isDirectory()) throw createUnreadableFileError(path, { code: 'EISDIR' })
  if (!found.isFile()) return null
  assertInputSize(path, found.size)
  return found.size
}

/** @throws AskeeError `cli/usage` if the input is too large for a task */
export function assertInputSize(path: string, bytes: number): void {
  if (bytes <= MAX_INPUT_BYTES) return
  throw usageError(
    `${escapeTerminalText(path)} has ${Math.ceil(bytes / MIB)} MiB; the limit for the input of a task is ${MAX_INPUT_BYTES / MIB} MiB. Split it into several inputs. Nothing was sent.`,
  )
}

function readWhole(path: string): TaskInput {
  const content = readFileSync(path)
  assertInputSize(path, content.byteLength)
  return inputFromBytes(content)
}

async function readStreaming(path: string): Promise<TaskInput> {
  const hash = createHash('sha256')
  let length = 0
  for await (const piece of createReadStream(path, { highWaterMark: MIB })) {
    hash.update(piece)
    length += piece.byteLength
    assertInputSize(path, length)
  }
  return { digest: hash.digest('hex'), length, content: () => readAgain(path, length) }
}

/** Reads a file a second time, up to the length that it had at the first read. */
export async function* readAgain(path: string, length: number): AsyncGenerator<Uint8Array> {
  let sent = 0
  if (length > 0) {
    for await (const piece of createReadStream(path, { highWaterMark: MIB, end: length - 1 })) {
      sent += piece.byteLength
      bulkData.publish(piece.byteLength)
      yield piece
    }
  }
  if (sent < length) throw createFileChangedError(path)
}

export function createFileChangedError(path: string): AskeeError {
  return usageError(`${escapeTerminalText(path)} was changed while it was sent`)
}

/**
 * Uploads the inputs that are not sent inline in the submit request. Identical inputs are uploaded once.
 * @returns one entry for each input, in order, ready for the submit request
 * @throws AskeeError `cli/usage` before anything is sent, if the agent cannot store all inputs
 */
export async function sendInputs(
  client: JobHost,
  inputs: readonly CampaignInput[],
  emit: Emit,
  inlineBytes = MAX_INLINE_TOTAL_BYTES,
): Promise<CampaignSubmission['inputs']> {
  const inline = new Map<number, { base64: string }>()
  const uploads = new Map<unknown, CampaignInput>()
  let remainingBytes = inlineBytes
  for (const [i, input] of inputs.entries()) {
    if ('content' in input && input.length <= Math.min(MAX_INLINE_INPUT_BYTES, remainingBytes)) {
      const { length, content } = input
      remainingBytes -= length
      const bytes = typeof content === 'function' ? await buffer(content()) : Buffer.from(content)
      inline.set(i, { base64: bytes.toString('base64') })
    } else uploads.set(input.digest || input, input)
  }
  await upload(client, [...uploads.values()], emit)
  return inputs.map(({ digest }, i) => inline.get(i) ?? digest)
}

async function upload(client: JobHost, inputs: readonly CampaignInput[], emit: Emit): Promise<void> {
  await assertInputsFitStorage(client, inputs)
  const send: InputUploader = async (parts) => {
    if ('digest' in parts) {
      await client.sendBlock(parts.digest, parts.length, piecesOf(parts))
      return parts.digest
    }
    const length = parts.reduce((sum, part) => sum + part.byteLength, 0)
    return client.sendInput(length, Readable.from(parts))
  }
  // Each upload may hold its whole input in memory.
  const parallel = inputs.some(({ length }) => length > MAX_INPUT_BYTES / PARALLEL_UPLOADS)
    ? 2
    : PARALLEL_UPLOADS
  const queue = inputs.entries()
  await withProgress(emit, async (progress) => {
    const drain = async (): Promise<void> => {
      for (const [i, input] of queue) {
        progress({ step: 'send-inputs', done: i, total: inputs.length })
        await ('upload' in input ? input.upload(send) : send(input))
      }
    }
    // After a failure, emptying the queue stops the other uploads.
    await Promise.all(Array.from({ length: parallel }, drain)).finally(() => Array.from(queue))
  })
}

async function* piecesOf({ content }: TaskInput): AsyncGenerator<Uint8Array> {
  yield* typeof content === 'function' ? content() : [content]
}

/** @throws AskeeError `cli/usage` if the inputs are larger than the agent's storage */
export async function assertInputsFitStorage(
  client: JobHost,
  inputs: readonly CampaignInput[],
): Promise<void> {
  if (inputs.length === 0) return
  const { maxBytes } = (await client.status(undefined, 0)).storage
  let bytes = 0
  for (const length of new Map(inputs.map((input) => [input.digest || input, input.length])).values())
    bytes += Math.ceil(length / DISK_BLOCK_BYTES) * DISK_BLOCK_BYTES
  if (bytes <= maxBytes) return
  throw usageError(
    `the inputs have ${Math.ceil(bytes / MIB)} MiB together, but the agent stores at most ${Math.floor(maxBytes / MIB)} MiB: start it with a larger --storage-gb, or send them in several jobs. Nothing was sent.`,
  )
}
