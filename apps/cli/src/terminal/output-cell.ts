import { escapeTerminalText } from './output.ts'

/** The default cell width, which keeps the results table within 100 terminal columns. */
const DEFAULT_MAX_LENGTH = 40

/**
 * Formats a task's output for one table cell: text on one line, or hexadecimal if it is binary.
 * @param maxLength longer output is truncated to this many characters
 */
export function formatOutputCell(output: Uint8Array, maxLength = DEFAULT_MAX_LENGTH): string {
  const text = Buffer.from(output).toString('utf8').trimEnd().replaceAll('\r\n', '\n').replaceAll('\n', '⏎')
  const isText = !text.includes('\ufffd') && escapeTerminalText(text) === text
  const line = isText ? text : Buffer.from(output.subarray(0, maxLength / 2 + 1)).toString('hex')
  return line.length > maxLength ? `${line.slice(0, maxLength)}…` : line
}
