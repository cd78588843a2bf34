/** Crockford's base32: case-insensitive and without confusable letters. */
import { orUndefined } from '@askee/core'
import { base32crockford } from '@scure/base'

/** Encodes bytes in hyphenated groups of seven characters, for writing on paper. */
export function toBase32(bytes: Uint8Array): string {
  return base32crockford.encode(bytes).replace(/.{7}(?=.)/g, '$&-')
}

/** Decodes Crockford's base32, ignoring white space, dashes and invisible characters. Undefined for invalid text. */
export function fromBase32(text: string): Uint8Array | undefined {
  return orUndefined(() =>
    base32crockford.decode(text.normalize('NFKC').replace(/[\s\p{Pd}\p{Cf}\u2212]/gu, '')),
  )
}
