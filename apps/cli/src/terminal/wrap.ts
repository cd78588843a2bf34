import { stripVTControlCharacters } from 'node:util'

/** The narrowest column that is worth filling with wrapped text. */
const MIN_TEXT_COLUMNS = 24
/** The characters that take two columns. */
const WIDE = /[\u1100-\u115f\u2e80-\ua4cf\uac00-\ud7a3\uf900-\ufaff\uff00-\uff60]/g
/** The first word of a command that a message suggests. */
const PROGRAM =
  /^['"(]?(?:askee|npx|npm|pip|rustup|rustc|cargo|clang|GOOS=\w+|cd|sudo|chmod|rm|kill|echo|systemctl|systemd-run)$/
/** A word that ends a clause. The folders `.` and `..` do not. */
const CLAUSE_END = /(?:[,;:)]|(?<![ /]\.?)\.)$/
/** A word after which a command can name another program. */
const BEFORE_PROGRAM = /^ (?:&&|\|)$|=/
/** How many words after a program's name count as its subcommands. */
const SUBCOMMANDS = 4

/** The width of the terminal that shows `stream`. It is infinite for a pipe or a file, whose lines scripts may read. */
export function terminalColumns({ isTTY, columns }: NodeJS.WriteStream): number {
  return isTTY && columns > 0 ? columns : Number.POSITIVE_INFINITY
}

/** The number of columns that `text` takes in a terminal. */
export function displayWidth(text: string): number {
  return stripVTControlCharacters(text).replace(WIDE, '  ').length
}

/**
 * Breaks lines between words, where a terminal would break them within. A link, a code and a suggested command stay whole, so
 * that they can be copied.
 */
export function wrapText(text: string, columns: number): string {
  if (columns === Number.POSITIVE_INFINITY) return text
  const wrap = (line: string, i: number, lines: readonly string[]): string => {
    if (displayWidth(line) <= columns) return line
    // The longest label of a list has only one space after it, so the line above shows the column.
    const above = continuationOf(lines[i - 1] ?? '', columns)
    return wrapLine(line, columns, line.endsWith(': ', above.length) ? above : continuationOf(line, columns))
  }
  return text.split('\n').map(wrap).join('\n')
}

function wrapLine(line: string, columns: number, indent: string): string {
  const rows: string[] = []
  let used = 0
  for (const unit of splitUnits(line)) {
    const isFirst = rows.length === 0
    if (!isFirst && used + displayWidth(unit) <= columns) {
      rows[rows.length - 1] += unit
      used += displayWidth(unit)
      continue
    }
    const start = unit.trimStart()
    const keepsIndent = indent.includes('#') || indent.length + displayWidth(start) <= columns
    const row = isFirst ? unit : (keepsIndent ? indent : '') + start
    rows.push(row)
    used = displayWidth(row)
  }
  // A question ends with a space.
  return rows.join('\n') + (line.endsWith(' ') ? ' ' : '')
}

/** What a line's further rows begin with. They continue its comment, its list item or error, or its last column. */
function continuationOf(line: string, columns: number): string {
  const comment = /^ *# /.exec(line)?.[0]
  if (comment !== undefined) return comment
  const head = line.slice(0, Math.max(0, columns - MIN_TEXT_COLUMNS))
  const label = /^(?:.* {2}(?=\S))?(?:[-✓✗?] )?/.exec(head)?.[0] ?? ''
  return ' '.repeat(line.startsWith('askee: ') ? 2 : displayWidth(label))
}

/** Splits a line into words and whole commands, each with the spaces before it. */
export function splitUnits(line: string): string[] {
  const words = line.trimEnd().match(/ *[^ ]+/g) ?? []
  const units: string[] = []
  for (let start = 0; start < words.length;) {
    const end = PROGRAM.test(words[start]?.trim() ?? '') ? endOfCommand(words, start) : start + 1
    units.push(words.slice(start, end).join(''))
    start = end
  }
  return units
}

/** A command ends with punctuation, or where ordinary words follow its subcommands and options. */
function endOfCommand(words: readonly string[], start: number): number {
  let quote: string | undefined
  let [program, end] = [start, start + 1]
  for (; end < words.length; end++) {
    const [previous = '', word = ''] = [words[end - 1], words[end]]
    if (BEFORE_PROGRAM.test(previous) && PROGRAM.test(word.trim())) program = end
    const isProse = end - program > SUBCOMMANDS && /^ [a-z]+$/.test(word) && end < words.length - 1
    if (quote === undefined && (CLAUSE_END.test(previous) || (isProse && !previous.startsWith(' -')))) break
    if (quote === undefined) quote = /^ (['"])(?!.*\1)/.exec(word)?.[1]
    else if (word.includes(quote)) quote = undefined
  }
  return end
}
