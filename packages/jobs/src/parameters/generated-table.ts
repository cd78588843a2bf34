/** Recognizes the tables of results that Askee writes by their content, so that a copy or a selection of rows counts too. */
import { formatCsvCell, orUndefined, unprotectCsvCell } from '@askee/core'
import { parse } from 'csv-parse/sync'

/** Askee's own columns in the table of a run or the window, of a function, and of a record. */
const OWN_COLUMNS = [
  'status,exit_code,cpu_seconds,output,error',
  'task,status,cpu_seconds,output,error',
  'item,status,value,output,error',
  'task,status,exit_code,output_start,verified_by',
]

interface Row {
  readonly line: number
  readonly cells: readonly string[]
}

/** Returns the index of Askee's column `status`, or -1 if the header is not one that Askee writes. */
export function findStatusColumn(header: readonly string[]): number {
  const names = header.map((name) => name.replace(/^(?:askee_)+/, ''))
  const isOwn = OWN_COLUMNS.some((columns) => `,${names.join()},`.includes(`,${columns},`))
  return isOwn ? names.lastIndexOf('status') : -1
}

/** Returns the exact values of a table whose every row is as Askee writes it, and undefined for any other text. */
export function parseGeneratedTable(text: string): { columns: readonly string[]; rows: Row[] } | undefined {
  const [header] = orUndefined(() => parse(text, { to: 1 })) ?? []
  const status = findStatusColumn(header ?? [])
  if (status < 0) return undefined
  const records = orUndefined(() => parse(text, { record_delimiter: '\n' })) ?? []
  const rows: Row[] = []
  let [offset, line] = [0, 0]
  for (const record of records) {
    const cells = record.map(unprotectCsvCell)
    const written = `${cells.map(formatCsvCell).join(',')}\n`
    if (cells[status] === '' || !text.startsWith(written, offset)) return undefined
    offset += written.length
    line += written.split('\n').length - 1
    rows.push({ line, cells })
  }
  const [first, ...others] = rows
  // Tables that were joined with `cat` repeat their header.
  const body = others.filter(({ cells }) => cells[status] !== first?.cells[status])
  return first && body.length > 0 ? { columns: first.cells, rows: body } : undefined
}
