/** A color sequence without the attribute that conceals text, a line break or a tab; or else any other control character. */
const CONTROL =
  // biome-ignore lint/suspicious/noControlCharactersInRegex: it finds escape sequences
  /(\x1b\[(?![\d;]{0,32}\b0{0,32}8[;m])[\d;]{0,32}m|\r?\n|\t)|[\p{Cc}\u202a-\u202e\u2066-\u2069]/gu
const RESET_COLORS = '\x1b[0m'

/**
 * Escapes the characters with which text could move a terminal's cursor, set its title or clipboard, or reorder a line. Colors
 * pass, as with `less -R`, but end with the text. The escapes are those of JSON, so JSON keeps its meaning.
 */
export function escapeTerminalControls(text: string): string {
  const escaped = text.replace(
    CONTROL,
    (control, harmless?: string) => harmless ?? `\\u${control.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )
  return escaped.includes('\x1b') ? escaped + RESET_COLORS : escaped
}
