/** Control characters, line separators and bidirectional overrides. */
const CONTROL_CHARACTERS = /[\p{Cc}\p{Zl}\p{Zp}\u061c\u200e\u200f\u202a-\u202e\u2066-\u2069]+/gu

/** Sanitizes untrusted text so that it cannot break out of quotation marks. */
export function sanitizeForQuoting(text: string): string {
  return text.replace(CONTROL_CHARACTERS, ' ').replace(/["“”„‟]/g, "'")
}
