export interface TableColumn {
  readonly title: string
  readonly align: 'left' | 'right'
}

type Row = readonly string[]

export function alignRight(title: string): TableColumn {
  return { title, align: 'right' }
}

/** Formats rows as columns under an underlined header. A plain title is a left-aligned column. Lines are never wrapped. */
export function formatTable(header: readonly (string | TableColumn)[], rows: readonly Row[]): string {
  const columns = header.map((title) => (typeof title === 'string' ? { title, align: 'left' } : title))
  const widths = columns.map((column, i) =>
    rows.reduce((width, row) => Math.max(width, (row[i] ?? '').length), column.title.length),
  )
  const line = (cells: Row): string =>
    cells
      .map((cell, i) =>
        columns[i]?.align === 'right' ? cell.padStart(widths[i] ?? 0) : cell.padEnd(widths[i] ?? 0),
      )
      .join('  ')
      .trimEnd()
  const rule = widths.map((width) => '─'.repeat(width)).join('  ')
  return [line(columns.map(({ title }) => title)), rule, ...rows.map(line)].join('\n')
}
