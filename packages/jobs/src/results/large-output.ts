import { createHash } from 'node:crypto'
import { closeSync, mkdirSync, openSync, readSync, unlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { assertDiskSpace, type Digest, systemRandom, toHex } from '@askee/core'
import { MIB } from '@askee/core/units'
import type { OutputPart, PreparedTask } from '@askee/wasi'
import type { OutputChunks } from '../campaign/collect.ts'
import { decodeOutcome, readPieces, type TaskOutcome } from './outputs.ts'

/** A larger output is decoded on disk. The window's jobs collect their results in the agent's process. */
const MAX_BUFFERED_BYTES = 16 * MIB
/** How much of the end of each stream stays in memory, for advice on failures. */
const TAIL_BYTES = 4096

/**
 * Decodes an output that will be written to `directory`. The caller must close the outcome's `staged`.
 * @throws AskeeError `wasi/output`
 */
export async function receiveOutcome(
  kind: PreparedTask['kind'],
  trap: string | null,
  pieces: OutputChunks,
  directory: string | undefined,
): Promise<TaskOutcome> {
  const buffered: Uint8Array[] = []
  let size = 0
  let file: number | undefined
  try {
    for await (const piece of pieces) {
      buffered.push(piece)
      size += piece.byteLength
      if (size <= MAX_BUFFERED_BYTES || directory === undefined) continue
      file ??= openUnnamedFile(directory)
      for (const part of buffered.splice(0)) append(file, part, directory)
    }
    if (file === undefined || directory === undefined)
      return await decodeOutcome(kind, { output: Buffer.concat(buffered), trap })
    return await stageOutcome(kind, trap, { file, size }, directory)
  } finally {
    if (file !== undefined) closeSync(file)
  }
}

/** Copies each stream and file of an output into one range of a second file, so that it can be written synchronously. */
async function stageOutcome(
  kind: PreparedTask['kind'],
  trap: string | null,
  { file: raw, size }: { readonly file: number; readonly size: number },
  directory: string,
): Promise<TaskOutcome> {
  const { indexProgramOutput, sliceOutput } = await import('@askee/wasi')
  const source = { size, read: async (offset: number, length: number) => readRange(raw, offset, length) }
  const index =
    kind === 'program'
      ? await indexProgramOutput(source)
      : {
          stdout: sliceOutput(source),
          stderr: sliceOutput(source, 0, 0),
          files: [],
          exitCode: trap === null ? 0 : null,
          report: undefined,
        }
  const file = openUnnamedFile(directory)
  const contents = new Map<Uint8Array, () => Iterable<Uint8Array>>()
  const hash = createHash('sha256')
  let used = 0
  const stage = async (part: OutputPart, tailBytes: number): Promise<Uint8Array> => {
    const [start, end] = [used, used + part.size]
    for await (const piece of part.read()) {
      append(file, piece, directory)
      if (part === index.stdout) hash.update(piece)
    }
    used = end
    const tail = readRange(file, Math.max(start, end - tailBytes), tailBytes)
    contents.set(tail, () => readPieces(file, start, end))
    return tail
  }
  try {
    const [stdout, stderr] = [await stage(index.stdout, TAIL_BYTES), await stage(index.stderr, TAIL_BYTES)]
    const files = await Array.fromAsync(index.files, async (one) => ({
      path: one.path,
      bytes: await stage(one, 0),
    }))
    const staged = { contents, stdoutDigest: hash.digest('hex') as Digest, close: () => closeSync(file) }
    const { exitCode, report } = index
    return { output: { stdout, stderr, files, exitCode, ...(report && { report }) }, trap, staged }
  } catch (error) {
    closeSync(file)
    throw error
  }
}

function append(file: number, bytes: Uint8Array, directory: string): void {
  assertDiskSpace(directory, bytes.byteLength)
  writeFileSync(file, bytes)
}

function readRange(file: number, offset: number, length: number): Uint8Array {
  const bytes = new Uint8Array(length)
  return bytes.subarray(0, readSync(file, bytes, 0, length, offset))
}

/** A file without a name disappears with its process, so an interrupted command leaves nothing behind. */
function openUnnamedFile(directory: string): number {
  mkdirSync(directory, { recursive: true })
  const path = join(directory, `.askee-${toHex(systemRandom.bytes(8))}.part`)
  const file = openSync(path, 'wx+', 0o600)
  unlinkSync(path)
  return file
}
