/** Matches a quoted text, a run of unquoted characters, or white space. Typographic double quotes count as quotes. */
const PART = /["“„]([^"“”]*)["“”]|'([^']*)'|[^\s"“„']+|(\s+)/y

/**
 * Splits a line into arguments at white space outside quotes. Nothing else has a meaning: a backslash, `$` or `*` stays as it is.
 * @returns undefined if a quote is not closed
 */
export function splitArguments(line: string): string[] | undefined {
  const args: string[] = []
  let isInWord = false
  for (let at = 0; at < line.length; at = PART.lastIndex) {
    PART.lastIndex = at
    const part = PART.exec(line)
    if (part === null) return undefined
    const [whole, double, single, space] = part
    if (space === undefined) args.push((isInWord ? args.pop() : '') + (double ?? single ?? whole))
    isInWord = space === undefined
  }
  return args
}

/** The inverse of {@link splitArguments}. */
export function joinArguments(args: readonly string[]): string {
  const quote = (word: string): string => `'${word.replace(/'/g, `'"'"'`)}'`
  return args.map((word) => (/^[^\s"“„']+$/.test(word) ? word : quote(word))).join(' ')
}

/** Whether the arguments give the program the name of its input file. Otherwise it gets the input on standard input. */
export function namesInputFile(args: readonly string[]): boolean {
  return args.some((word) => /\{[./]*\}/.test(word))
}
