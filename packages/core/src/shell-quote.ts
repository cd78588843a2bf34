/** Quotes a string as one shell argument, for commands that users copy from messages. */
export function shellQuote(word: string): string {
  if (/^[\w@%+=:,./-]+$/.test(word)) return word
  const isWindows = globalThis.process?.platform === 'win32'
  return isWindows ? `"${word}"` : `'${word.replaceAll("'", `'\\''`)}'`
}
