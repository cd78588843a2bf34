/** Crockford's base32: case-insensitive and without confusable letters. */
const DIGITS = '0123456789ABCDEFGHJKMNPQRSTVWXYZ'
const LOOKALIKES: Readonly<Record<string, string>> = { O: '0', I: '1', L: '1' }
const GROUP = 7

/** Encodes bytes in hyphenated groups of seven characters, for writing on paper. */
export function toBase32(bytes: Uint8Array): string {
  let text = ''
  let value = 0
  let bits = 0
  for (const byte of bytes) {
    value = (value << 8) | byte
    bits += 8
    while (bits >= 5) {
      bits -= 5
      text += DIGITS[(value >>> bits) & 31]
    }
    value &= (1 << bits) - 1
  }
  if (bits > 0) text += DIGITS[(value << (5 - bits)) & 31]
  return (text.match(new RegExp(`.{1,${GROUP}}`, 'g')) ?? []).join('-')
}

/** Decodes Crockford's base32, ignoring white space, dashes and invisible characters. Undefined for invalid text. */
export function fromBase32(text: string): Uint8Array | undefined {
  const bytes: number[] = []
  let value = 0
  let bits = 0
  const letters = text.normalize('NFKC').replace(/[\s\p{Pd}\p{Cf}\u2212]/gu, '')
  for (const letter of letters.toUpperCase()) {
    const digit = DIGITS.indexOf(LOOKALIKES[letter] ?? letter)
    if (digit < 0) return undefined
    value = (value << 5) | digit
    bits += 5
    if (bits < 8) continue
    bits -= 8
    bytes.push((value >>> bits) & 0xff)
    value &= (1 << bits) - 1
  }
  return value === 0 ? Uint8Array.from(bytes) : undefined
}
