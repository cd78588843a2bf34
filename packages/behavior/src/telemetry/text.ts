import type { TextEncoding } from '@askee/core/text'

/** The offset after the last line feed, or 0 if there is none. */
export function endOfLastLine(bytes: Uint8Array, encoding: TextEncoding): number {
  if (encoding === 'utf-8') return bytes.lastIndexOf(0x0a) + 1
  // Check both bytes, because one byte of another character can be 0x0a.
  const low = encoding === 'utf-16le' ? 0 : 1
  for (let at = (bytes.byteLength & ~1) - 2; at >= 0; at -= 2) {
    if (bytes[at + low] === 0x0a && bytes[at + 1 - low] === 0) return at + 2
  }
  return 0
}
