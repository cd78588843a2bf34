/** Small, allocation-conscious helpers over `Uint8Array`, the same in Node and in a browser. */

import { base64, hex } from '@scure/base'

/** Encodes bytes as lower-case hexadecimal. */
export function toHex(bytes: Uint8Array): string {
  return hex.encode(bytes)
}

/** Decodes hexadecimal text. @throws if its length is odd or a character is not a hexadecimal digit */
export function fromHex(text: string): Uint8Array {
  return hex.decode(text)
}

/** Encodes bytes as base64 (RFC 4648, section 4). */
export function toBase64(bytes: Uint8Array): string {
  return base64.encode(bytes)
}

/** Decodes base64 text with its padding. @throws if the text is anything else */
export function fromBase64(text: string): Uint8Array {
  return base64.decode(text)
}

/** Encodes text as UTF-8. */
export function utf8(text: string): Uint8Array {
  return new TextEncoder().encode(text)
}

/** Decodes UTF-8. @throws TypeError if the bytes are malformed */
export function fromUtf8(bytes: Uint8Array): string {
  return new TextDecoder('utf-8', { fatal: true }).decode(bytes)
}

/** Concatenates the parts into a new array. */
export function concat(...parts: readonly Uint8Array[]): Uint8Array {
  let length = 0
  for (const part of parts) length += part.byteLength
  const out = new Uint8Array(length)
  let offset = 0
  for (const part of parts) {
    out.set(part, offset)
    offset += part.byteLength
  }
  return out
}

/** Whether both arrays hold the same bytes. It is not timing-safe, so never use it on secrets. */
export function bytesEqual(a: Uint8Array, b: Uint8Array): boolean {
  if (a.byteLength !== b.byteLength) return false
  // Where `Buffer` exists, it is fifty times faster for a megabyte.
  if (typeof Buffer !== 'undefined') return Buffer.compare(a, b) === 0
  for (let at = 0; at < a.byteLength; at++) if (a[at] !== b[at]) return false
  return true
}
