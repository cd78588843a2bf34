import type { TextEncoding } from '@askee/core/text'

/** Detects the encoding of a passphrase file. Locked keys depend on this rule, so it cannot follow `detectEncoding`. */
function encodingOf(bytes: Uint8Array): TextEncoding {
  if (bytes[0] === 0xff && bytes[1] === 0xfe) return 'utf-16le'
  if (bytes[0] === 0xfe && bytes[1] === 0xff) return 'utf-16be'
  let [even, odd] = [0, 0]
  for (const [i, byte] of bytes.subarray(0, 4096).entries()) {
    if (byte === 0 && i % 2 === 0) even++
    else if (byte === 0) odd++
  }
  if (even + odd === 0 || bytes.byteLength % 2 === 1) return 'utf-8'
  return odd >= even ? 'utf-16le' : 'utf-16be'
}

/** The first line of a UTF-8 or UTF-16 file, without BOM and line ending. Undefined if decoding would lose bytes. */
export function decodeFirstLine(bytes: Uint8Array): string | undefined {
  const [line = ''] = new TextDecoder(encodingOf(bytes)).decode(bytes).split('\n')
  // A literal U+FFFD means that another program already lost the original character.
  return line.includes('\ufffd') ? undefined : line.replace(/\r$/, '')
}
