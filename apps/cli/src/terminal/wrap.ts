import { printNote } from './output.ts'

const MAX_COLUMNS = 100

/** Breaks lines between words. A longer word, such as a link, and a suggested command stay whole, so that they can be copied. */
function wrapText(text: string, columns: number): string {
  const wrapLine = (line: string): string => {
    const rows = ['']
    for (const [word] of line.matchAll(/ *(?:(?:npx )?askee .*|\S+)/g)) {
      const row = rows.pop() ?? ''
      rows.push(
        ...(row !== '' && row.length + word.length > columns ? [row, word.trimStart()] : [row + word]),
      )
    }
    return rows.join('\n')
  }
  return text.split('\n').map(wrapLine).join('\n')
}

/** Like `printNote`, but fits the text to the terminal, which would break it within words. */
export function printWrapped(text: string): void {
  const { columns } = process.stderr
  printNote(columns > 0 ? wrapText(text, Math.min(columns - 1, MAX_COLUMNS)) : text)
}
