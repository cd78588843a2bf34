export type Encoding = 'utf-8' | 'utf-16le' | 'utf-16be'

/** Detects UTF-16 by its byte order mark. Otherwise assumes UTF-8; `decodeText` falls back to Windows-1252. */
export function detectEncoding(start: Uint8Array): Encoding {
  const [first, second] = start
  if (first === 0xff && second === 0xfe) return 'utf-16le'
  return first === 0xfe && second === 0xff ? 'utf-16be' : 'utf-8'
}

export function decodeText(bytes: Uint8Array, encoding: Encoding): string {
  if (encoding !== 'utf-8') return new TextDecoder(encoding).decode(bytes)
  try {
    return new TextDecoder('utf-8', { fatal: true }).decode(bytes)
  } catch {
    return new TextDecoder('windows-1252').decode(bytes)
  }
}

/** The offset after the last line feed, or 0 if there is none. */
export function endOfLastLine(bytes: Uint8Array, encoding: Encoding): number {
  if (encoding === 'utf-8') return bytes.lastIndexOf(0x0a) + 1
  // Check both bytes, because one byte of another character can be 0x0a.
  const low = encoding === 'utf-16le' ? 0 : 1
  for (let at = (bytes.byteLength & ~1) - 2; at >= 0; at -= 2) {
    if (bytes[at + low] === 0x0a && bytes[at + 1 - low] === 0) return at + 2
  }
  return 0
}
