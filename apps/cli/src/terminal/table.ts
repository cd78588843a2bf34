import { displayWidth, splitUnits, terminalColumns, wrapText } from './wrap.ts'

const GAP = '  '
/** A column is not wrapped to less than the width of a date. */
const MIN_WRAPPED_WIDTH = 10

export interface TableColumn {
  readonly title: string
  readonly align: 'left' | 'right'
}

type Row = readonly string[]

export function alignRight(title: string): TableColumn {
  return { title, align: 'right' }
}

/**
 * Formats rows as columns under an underlined header. A plain title is a left-aligned column. If the table is wider than the
 * terminal, its cells are wrapped. If that is not enough, each row becomes a list.
 */
export function formatTable(header: readonly (string | TableColumn)[], rows: readonly Row[]): string {
  const columns = header.map((title) => (typeof title === 'string' ? { title, align: 'left' } : title))
  const titles = columns.map(({ title }) => title)
  const widths = fitWidths([titles, ...rows], terminalColumns(process.stdout))
  if (widths === undefined) return rows.map((row) => formatList(titles, row)).join('\n\n')
  const pad = (text: string, i: number): string => {
    const space = ' '.repeat(Math.max(0, (widths[i] ?? 0) - displayWidth(text)))
    return columns[i]?.align === 'right' ? space + text : text + space
  }
  const lines = (row: Row): string[] => {
    const cells = row.map((cell, i) => wrapText(cell, widths[i] ?? Number.POSITIVE_INFINITY).split('\n'))
    return Array.from({ length: Math.max(1, ...cells.map(({ length }) => length)) }, (_, line) =>
      cells
        .map((cell, i) => pad(cell[line] ?? '', i))
        .join(GAP)
        .trimEnd(),
    )
  }
  const rule = widths.map((width) => '─'.repeat(width)).join(GAP)
  return [...lines(titles), rule, ...rows.flatMap(lines)].join('\n')
}

/** Returns each column's width, or undefined if the table cannot fit. The widest columns give way first. */
function fitWidths(rows: readonly Row[], available: number): number[] | undefined {
  const measure = (width: (cell: string) => number): number[] =>
    (rows[0] ?? []).map((_, i) => rows.reduce((max, row) => Math.max(max, width(row[i] ?? '')), 0))
  const fits = (widths: readonly number[]): boolean =>
    widths.reduce((sum, width) => sum + width + GAP.length, -GAP.length) <= available
  const natural = measure(displayWidth)
  if (fits(natural)) return natural
  const unbreakable = measure((cell) =>
    Math.max(0, ...splitUnits(cell).map((unit) => displayWidth(unit.trim()))),
  )
  for (let limit = available; limit >= MIN_WRAPPED_WIDTH; limit--) {
    const widths = natural.map((width, i) => Math.max(unbreakable[i] ?? 0, Math.min(width, limit)))
    if (fits(widths)) return widths
  }
  return undefined
}

function formatList(titles: Row, row: Row): string {
  const width = Math.max(...titles.map(({ length }) => length))
  return row
    .flatMap((cell, i) => (cell === '' ? [] : (titles[i] ?? '').padEnd(width) + GAP + cell))
    .join('\n')
}
