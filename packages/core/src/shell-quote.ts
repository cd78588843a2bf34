/** Quotes a string as one shell argument, for commands that users copy from messages. */
export function shellQuote(word: string): string {
  if (/^[\w@%+=:,./-]+$/.test(word)) return word
  const isWindows = globalThis.process?.platform === 'win32'
  return isWindows ? quoteForWindows(word) : `'${word.replaceAll("'", `'\\''`)}'`
}

/**
 * Double quotes are the only ones that both cmd.exe and PowerShell know. What would end them or run a command inside them has no
 * common escape, and becomes `?`, which no file's name can have. A pasted command then fails instead.
 */
function quoteForWindows(word: string): string {
  const inert = word.replace(/["\u201c-\u201e`\r\n]|\$(?=[({])|%(?=\w+:~)/g, '?')
  // A single backslash would escape the closing quote.
  return `"${inert}${inert.endsWith('\\') ? '\\' : ''}"`
}
