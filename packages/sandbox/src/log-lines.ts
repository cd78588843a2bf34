import { MAX_LOG_BYTES, MIN_BYTES_CHARGED_PER_LOG_LINE } from './messages.ts'

/** Control characters, line and paragraph separators, and the marks that reorder text on a terminal. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: finding control characters is its purpose
const UNSAFE = /[\u0000-\u001f\u007f-\u009f\u200e\u200f\u2028-\u202e\u2066-\u2069\ufeff]/g

/** Decodes a task's log line and escapes control and bidirectional characters as `\u{…}`, so it is safe to print. */
function escapeLogLine(bytes: Uint8Array): string {
  return new TextDecoder('utf-8', { ignoreBOM: true })
    .decode(bytes)
    .replace(UNSAFE, (character) => `\\u{${character.charCodeAt(0).toString(16)}}`)
}

/** Forwards log lines until the task's log limit is reached, then drops them. */
export function createLimitedLogForwarder(onLine: (line: string) => void): (bytes: Uint8Array) => void {
  let bytesLeft = MAX_LOG_BYTES
  return (bytes) => {
    if (bytesLeft <= 0) return
    const part = bytes.subarray(0, bytesLeft)
    bytesLeft -= Math.max(part.byteLength, MIN_BYTES_CHARGED_PER_LOG_LINE)
    onLine(escapeLogLine(part))
  }
}
