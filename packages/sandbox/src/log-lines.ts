import { MAX_LOG_BYTES, MIN_BYTES_CHARGED_PER_LOG_LINE } from './messages.ts'

/** Control characters, line and paragraph separators, and the marks that reorder text on a terminal. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: finding control characters is its purpose
const UNSAFE = /[\u0000-\u001f\u007f-\u009f\u200e\u200f\u2028-\u202e\u2066-\u2069\ufeff]/g

/** Forwards a task's log lines until its log limit is reached. Unsafe characters are escaped as `\u{…}`. */
export function createLimitedLogForwarder(onLine: (line: string) => void): (bytes: Uint8Array) => void {
  let bytesLeft = MAX_LOG_BYTES
  return (bytes) => {
    if (bytesLeft <= 0) return
    const part = bytes.subarray(0, bytesLeft)
    bytesLeft -= Math.max(part.byteLength, MIN_BYTES_CHARGED_PER_LOG_LINE)
    const line = new TextDecoder('utf-8', { ignoreBOM: true }).decode(part)
    onLine(line.replace(UNSAFE, (character) => `\\u{${character.charCodeAt(0).toString(16)}}`))
  }
}
