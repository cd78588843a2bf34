import { writeSync } from 'node:fs'
import { isatty } from 'node:tty'
import { fileErrorReason } from '@askee/core'
import { EXIT_CODES } from '../exit.ts'
import { escapeTerminalControls } from './controls.ts'
import { terminalColumns, wrapText } from './wrap.ts'

export { escapeTerminalText } from '@askee/core/text'

const stdoutFailure = new AbortController()
let isStdoutOptional = false
/** By file descriptor, a decoder for each terminal. It joins characters that are split between two writes. */
const terminals = new Map([1, 2].filter(isatty).map((fd) => [fd, new TextDecoder()]))

/** Aborted when writing to standard output fails, so that commands that print indefinitely can stop. */
export const stdoutFailureSignal: AbortSignal = stdoutFailure.signal

/** `prose` is wrapped to fit a terminal. `verbatim` is for pictures, and for text that is copied as a whole. */
type Layout = 'prose' | 'verbatim'

/** Writes a line to standard output. The write is synchronous, so an immediate exit cuts nothing off. */
export function printToStdout(text: string, layout: Layout = 'prose'): void {
  writeStdout(`${layout === 'prose' ? wrapText(text, terminalColumns(process.stdout)) : text}\n`)
}

/** Like {@link printToStdout}, without wrapping or a line break. */
export function writeStdout(text: string | Uint8Array): void {
  if (stdoutFailureSignal.aborted) return
  const error = writeAll(1, escapeIfTerminal(1, text))
  if (error !== undefined) onStdoutError(error)
}

/** Writes one JSON value on a line of its own, with bigints as decimal strings. */
export function printJson(value: unknown): void {
  printToStdout(
    JSON.stringify(value, (_key, item) => (typeof item === 'bigint' ? item.toString() : item)),
    'verbatim',
  )
}

export interface JsonOption {
  readonly json?: boolean
}

/** Prints a command's result: `value` with `--json`, and otherwise `text`. */
export function printResult<T>({ json }: JsonOption, value: T, text: string | ((value: T) => string)): void {
  if (json === true) printJson(value)
  else printToStdout(typeof text === 'string' ? text : text(value))
}

/** Writes a line of progress, a note or an error to standard error. Write failures are ignored. */
export function printNote(text: string, layout: Layout = 'prose'): void {
  writeStderr(`${layout === 'prose' ? wrapText(text, terminalColumns(process.stderr)) : text}\n`)
}

/** Like {@link printNote}, without wrapping or a line break. */
export function writeStderr(text: string | Uint8Array): void {
  writeAll(2, escapeIfTerminal(2, text))
}

/** Replaces the current line of standard error, which must be a terminal. */
export function redrawStderrLine(text: string): void {
  writeAll(2, `\r\x1b[K${escapeTerminalControls(text)}`)
}

/** Any text may contain a volunteer's output or file names, so a terminal gets it escaped. Pipes and files get the exact bytes. */
function escapeIfTerminal(fd: number, text: string | Uint8Array): string | Uint8Array {
  const decoder = terminals.get(fd)
  if (decoder === undefined) return text
  return escapeTerminalControls(typeof text === 'string' ? text : decoder.decode(text, { stream: true }))
}

/** Handles write errors on `process.stdout` and `process.stderr` as the print functions do, instead of crashing. */
export function handleStreamErrors(): void {
  process.stdout.off('error', onStdoutError).on('error', onStdoutError)
  process.stderr.off('error', ignore).on('error', ignore)
}

/** Keeps a failed write to standard output from changing the exit code, for services whose output is not essential. */
export function ignoreStdoutFailures(): void {
  isStdoutOptional = true
}

function ignore(): void {}

/** Reports a failed write to standard output. A closed pipe is ignored, because its reader simply wants no more. */
function onStdoutError(error: NodeJS.ErrnoException): void {
  if (stdoutFailureSignal.aborted) return
  // Node gives its child processes sockets instead of pipes, and those may also be reset.
  const isClosed = error.code === 'EPIPE' || error.code === 'ECONNRESET'
  if (!isClosed) printNote(`askee: cannot write to standard output: ${fileErrorReason(error)}`)
  process.once('exit', (code) => {
    if (code === EXIT_CODES.ok && !isStdoutOptional && !isClosed) process.exitCode = EXIT_CODES.failure
  })
  stdoutFailure.abort(error)
}

function writeAll(fd: number, text: string | Uint8Array): NodeJS.ErrnoException | undefined {
  let bytes = typeof text === 'string' ? Buffer.from(text) : text
  while (bytes.byteLength > 0) {
    try {
      bytes = bytes.subarray(writeSync(fd, bytes))
    } catch (thrown) {
      const error = thrown as NodeJS.ErrnoException
      if (error.code !== 'EAGAIN') return error
      // The pipe is full: wait for its reader.
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5)
    }
  }
  return undefined
}

/** Whether colors and redrawing may be used on `stream` (https://no-color.org). */
export function supportsAnsi(stream: NodeJS.WriteStream): boolean {
  return stream.isTTY === true && process.env.NO_COLOR === undefined && process.env.TERM !== 'dumb'
}
