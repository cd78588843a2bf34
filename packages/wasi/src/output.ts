import { isUtf8 } from 'node:buffer'
import { AskeeError } from '@askee/core'
import { isContainedPath, type ProgramFile } from './input.ts'
import { extractReport, type TaskReport } from './report.ts'

/** The streams, files and exit code that a program produced. */
export interface ProgramOutput {
  readonly stdout: Uint8Array
  readonly stderr: Uint8Array
  /** Files that the program created or changed, outside /tmp and /home/.cache. No path leads outside its working directory. */
  readonly files: readonly ProgramFile[]
  /** Null if the program did not finish; the task's trap gives the reason. */
  readonly exitCode: number | null
  /** Absent if the task has nothing to report, or was not observed. */
  readonly report?: TaskReport | undefined
}

export const EXIT = 0
export const STDOUT = 1
export const STDERR = 2
export const FILE = 3
export const HEAD_BYTES = 5

/**
 * Decodes the output of a module that was prepared with `input: 'described'`. The output is a sequence of records, each with a
 * kind (u8), a length (little-endian u32) and a payload. A trap may have truncated the last record.
 *
 * @throws AskeeError `wasi/output` if the output is malformed
 */
export function decodeProgramOutput(output: Uint8Array): ProgramOutput {
  const view = new DataView(output.buffer, output.byteOffset, output.byteLength)
  const stdout: Uint8Array[] = []
  const stderr: Uint8Array[] = []
  const files: ProgramFile[] = []
  let exitCode: number | null = null
  for (let at = 0; at + HEAD_BYTES <= output.byteLength;) {
    const kind = output[at]
    const start = at + HEAD_BYTES
    const end = start + view.getUint32(at + 1, true)
    const content = output.subarray(start, end)
    const isWhole = end <= output.byteLength
    if (kind === STDOUT) stdout.push(content)
    else if (kind === STDERR) stderr.push(content)
    else if (kind === FILE) {
      if (isWhole) files.push(fileOf(content))
    } else if (kind === EXIT && end - start === 4) {
      if (isWhole) exitCode = view.getInt32(start, true)
    } else throw badOutput()
    at = end
  }
  const created = extractReport(files, ({ bytes }) => bytes.byteLength)
  return { stdout: joined(stdout), stderr: joined(stderr), ...created, exitCode }
}

/** Whether a task's output is in the encoding of {@link decodeProgramOutput}. It has an exit code, unless the task trapped. */
export function isProgramOutput(output: Uint8Array, trap: string | null): boolean {
  try {
    return decodeProgramOutput(output).exitCode !== null || (trap !== null && output.byteLength > HEAD_BYTES)
  } catch {
    return false
  }
}

function joined(pieces: readonly Uint8Array[]): Uint8Array {
  const whole = new Uint8Array(pieces.reduce((sum, piece) => sum + piece.byteLength, 0))
  let at = 0
  for (const piece of pieces) {
    whole.set(piece, at)
    at += piece.byteLength
  }
  return whole
}

export function fileOf(record: Uint8Array): ProgramFile {
  if (record.byteLength < 4) throw badOutput()
  const length = new DataView(record.buffer, record.byteOffset).getUint32(0, true)
  if (length > record.byteLength - 4) throw badOutput()
  const path = pathOf(Buffer.from(record.subarray(4, 4 + length)))
  if (!isContainedPath(path)) throw badOutput()
  return { path, bytes: record.subarray(4 + length) }
}

/** Decodes a raw file name. Backslashes, NUL and the non-ASCII bytes of invalid UTF-8 are percent-encoded, as in `%5C`. */
function pathOf(name: Buffer): string {
  const [encoding, strange] = isUtf8(name)
    ? (['utf8', /[\0\\]/g] as const)
    : (['latin1', /[\0\\\x80-\xff]/g] as const)
  return name
    .toString(encoding)
    .replace(strange, (character) => `%${Buffer.from(character, 'latin1').toString('hex').toUpperCase()}`)
}

export function badOutput(): AskeeError<'wasi/output'> {
  return new AskeeError('wasi/output', 'expected the output of a program, received something else')
}
