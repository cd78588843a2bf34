import { createHash } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { readFile, stat } from 'node:fs/promises'
import type { ControlClient, SubmitRequest } from '@askee/client'
import { AskeeError, digestOf } from '@askee/core'
import { usageError } from '../exit.ts'
import { cannotRead } from './files.ts'

const MIB = 1024 * 1024
/** The largest input that a task can have. Bytes. */
export const MAX_INPUT_BYTES = 256 * MIB
/** Inputs up to this size come along with the request, as long as they are no more than `ALONG_BYTES` together. */
export const SMALL_BYTES = 16 * 1024
export const ALONG_BYTES = 3 * MIB
/** Sent at once: one waits for the disk while another is read. */
const AT_ONCE = 4

/** An input file that was read once, from its beginning to its end. */
export interface Input {
  readonly path: string
  readonly digest: string
  readonly length: number
  /** Its content, where it is small or cannot be read twice. */
  readonly bytes: Uint8Array | null
}

/**
 * Looks at all files, one open at a time, before anything is sent.
 * @throws AskeeError `cli/usage` naming the file that cannot be an input, and why
 */
export async function readInputs(paths: readonly string[]): Promise<Input[]> {
  const sizes: (number | null)[] = []
  for (const path of paths) sizes.push(await sizeOf(path))
  const inputs: Input[] = []
  let along = 0
  for (const [i, path] of paths.entries()) {
    const size = sizes[i] ?? null
    const isSmall = size !== null && size <= SMALL_BYTES && along + size <= ALONG_BYTES
    if (isSmall) along += size
    inputs.push(await readInput(path, size === null || isSmall))
  }
  return inputs
}

/**
 * Bytes of a file; null for a pipe, which only its end tells.
 * @throws AskeeError `cli/usage` for what cannot be an input
 */
export async function sizeOf(path: string): Promise<number | null> {
  const found = await stat(path).catch((error: unknown) => {
    throw cannotRead(path, error)
  })
  if (found.isDirectory()) throw cannotRead(path, { code: 'EISDIR' })
  if (!found.isFile()) return null
  if (found.size > MAX_INPUT_BYTES) throw tooLarge(path, found.size)
  return found.size
}

async function readInput(path: string, isKept: boolean): Promise<Input> {
  try {
    if (isKept) {
      const bytes = new Uint8Array(await readFile(path))
      if (bytes.byteLength > MAX_INPUT_BYTES) throw tooLarge(path, bytes.byteLength)
      return { path, digest: digestOf(bytes), length: bytes.byteLength, bytes }
    }
    const hash = createHash('sha256')
    let length = 0
    for await (const piece of createReadStream(path, { highWaterMark: MIB })) {
      hash.update(piece)
      length += piece.byteLength
      if (length > MAX_INPUT_BYTES) throw tooLarge(path, length)
    }
    return { path, digest: hash.digest('hex'), length, bytes: null }
  } catch (error) {
    throw error instanceof AskeeError ? error : cannotRead(path, error)
  }
}

function tooLarge(path: string, bytes: number): AskeeError {
  return usageError(
    `${path} has ${Math.ceil(bytes / MIB)} MiB; the limit for the input of a task is ${MAX_INPUT_BYTES / MIB} MiB. Split it into several inputs. Nothing was sent.`,
  )
}

/** Bytes for the agent to keep, made when they are sent. */
export interface Sendable {
  readonly digest: string
  readonly length: number
  readonly content: () => AsyncIterable<Uint8Array>
}

/**
 * Sends each content once.
 * @throws AskeeError `cli/usage` before anything is sent, where the agent has no room for all together
 */
export async function sendBlocks(
  client: ControlClient,
  blocks: readonly Sendable[],
  atOnce: number,
): Promise<void> {
  const waiting = [...new Map(blocks.map((block) => [block.digest, block])).values()]
  await assertRoom(client, waiting)
  const send = async (): Promise<void> => {
    for (let next = waiting.shift(); next !== undefined; next = waiting.shift())
      await client.sendBlock(next.digest, next.length, next.content())
  }
  await Promise.all(Array.from({ length: atOnce }, send))
}

/** Sends what does not come along with the request; what the request then says of the inputs, in order. */
export async function sendInputs(
  client: ControlClient,
  inputs: readonly Input[],
): Promise<SubmitRequest['inputs']> {
  const large = inputs.filter((input) => !comesAlong(input))
  await sendBlocks(
    client,
    large.map((input) => ({ ...input, content: () => contentOf(input) })),
    AT_ONCE,
  )
  return inputs.map((input) =>
    comesAlong(input) ? { base64: Buffer.from(input.bytes).toString('base64') } : input.digest,
  )
}

function comesAlong(input: Input): input is Input & { bytes: Uint8Array } {
  return input.bytes !== null && input.length <= SMALL_BYTES
}

async function assertRoom(client: ControlClient, inputs: readonly Sendable[]): Promise<void> {
  if (inputs.length === 0) return
  const { maxBytes } = (await client.status()).storage
  const bytes = inputs.reduce((sum, { length }) => sum + length, 0)
  if (bytes <= maxBytes) return
  throw usageError(
    `the inputs have ${Math.ceil(bytes / MIB)} MiB together, but the agent stores at most ${Math.floor(maxBytes / MIB)} MiB: start it with a larger --storage-gb, or send them in several campaigns. Nothing was sent.`,
  )
}

/** As many bytes as were there when the file was looked at. */
async function* contentOf({ path, length, bytes }: Input): AsyncGenerator<Uint8Array> {
  if (bytes !== null) {
    yield bytes
    return
  }
  let sent = 0
  if (length > 0) {
    for await (const piece of createReadStream(path, { highWaterMark: MIB, end: length - 1 })) {
      sent += piece.byteLength
      yield piece
    }
  }
  if (sent < length) throw usageError(`${path} was changed while it was sent`)
}
