import { unprotectCsvCell } from '@askee/core'
import { decodeText, escapeTerminalText, formatCount } from '@askee/core/text'
import { CsvError, parse } from 'csv-parse/sync'
import { usageError } from '../errors.ts'
import { type Emit, note, warning } from '../events.ts'
import { findStatusColumn, parseGeneratedTable } from './generated-table.ts'

export const DECIMAL_COMMA = /^[-+]?\d*,\d+(?:e[-+]?\d+)?$/i
const DELIMITERS = [',', ';', '\t', '|']
/** The number of leading records that are sampled to detect the delimiter and the header. */
const SAMPLE_RECORDS = 100
/** Excel's optional first line, which declares the delimiter. */
const DELIMITER_LINE = /^"?sep=(.)"?(?=[\r\n])/i
/** Magic bytes of xlsx and ods, and of xls. */
const WORKBOOKS = ['504b0304', 'd0cf11e0']
/** Matches the start of what R's `write.table` writes by default: quoted names, separated by spaces. */
const SPACED_TABLE = /^"[^"\n]*"(?:(?: "[^"\n]*")+\r?\n|\r?\n"[^"\n]*" \S)/
/** Matches a comment, but not a spreadsheet's error such as `#N/A`. */
const COMMENT = /^ *#(?!N\/A|[A-Z/0]+[!?])/

export interface ParameterTableRow {
  /** The line of the file on which the row ends, from 1. */
  readonly line: number
  readonly cells: readonly string[]
  /** If the row ends early, the index of the first column that it lacks. Those cells are empty. */
  readonly missingFrom?: number
}

interface TableRecord extends ParameterTableRow {
  /** The row as it is written in the file. */
  readonly raw: string
}

type Refuse = (problem: string, line?: number) => Error

export interface TableOptions {
  /** Whether rows and values that look like mistakes are taken as they are written. */
  readonly literal?: boolean
  /** If false, the first row is a task too, and the columns are called `column1`, `column2` and so on. */
  readonly header?: boolean
}

/** Every row has one cell for each column. Cells are trimmed text, unless the table is as Askee wrote it. */
export interface ParameterTable {
  readonly columns: readonly string[]
  readonly rows: readonly ParameterTableRow[]
  readonly delimiter: string
  /** Absent for a user's own table. `edited` if it has the columns of a table of results, but another program has saved it. */
  readonly origin?: 'generated' | 'edited'
}

/** Normalizes a column name, ignoring case, Unicode form, spaces, underscores and hyphens. */
export function normalizeColumnName(name: string): string {
  const folded = name.normalize('NFC').toLowerCase()
  return folded.replace(/[\s_-]+/g, '')
}

/**
 * Parses a CSV-like table with any common delimiter and encoding. It skips empty rows, empty columns, comments and title
 * lines above the header.
 * @param name the file's name, for messages
 * @param wanted column names that the caller expects. They distinguish the header from a title
 * @throws AskeeError `cli/usage` with the line at fault
 */
export function parseTable(
  bytes: Uint8Array,
  name: string,
  wanted: readonly string[],
  emit: Emit,
  { literal: isLiteral = false, header: hasHeader = true }: TableOptions = {},
): ParameterTable {
  const refuse: Refuse = (problem, line) =>
    usageError(`${escapeTerminalText(name)}${line === undefined ? '' : `, line ${line}`}: ${problem}`)
  const decoded = decode(Buffer.from(bytes), name, emit)
  const generated = hasHeader ? parseGeneratedTable(decoded) : undefined
  if (generated !== undefined) return { ...generated, delimiter: ',', origin: 'generated' }
  const text = decoded.replace(DELIMITER_LINE, '')
  const names = new Set(wanted.map(normalizeColumnName))
  const isTabbed = /\.(?:tsv|tab)$/i.test(name) && (!hasHeader || text.includes('\t'))
  const delimiter =
    DELIMITER_LINE.exec(decoded)?.[1] ??
    (isTabbed ? '\t' : undefined) ??
    (hasHeader ? undefined : findSharedDelimiter(text, refuse)) ??
    detectDelimiter(text, names)
  let records: TableRecord[]
  try {
    records = parseRecords(text, delimiter)
  } catch (error) {
    if (!(error instanceof CsvError)) throw error
    const line = text.slice(0, text.lastIndexOf('"')).split('\n').length
    throw error.code === 'CSV_QUOTE_NOT_CLOSED'
      ? refuse('a quotation mark is not closed', line)
      : refuse(escapeTerminalText(error.message), Number(error.lines))
  }
  const start = hasHeader ? headerIndex(records.slice(0, SAMPLE_RECORDS), names) : 0
  const header = hasHeader ? records[start] : numberColumns(records)
  const body = hasHeader ? records.slice(start + 1) : records
  if (header === undefined) throw refuse('the table is empty')
  if (!isLiteral) for (const record of records.slice(start)) assertQuotesClosed(record, delimiter, refuse)
  if (start > 0)
    emit(
      note(
        'table-header',
        `${escapeTerminalText(name)}: the header is line ${header.line}; the lines above it are skipped`,
      ),
    )
  const isHeader = ({ cells }: TableRecord): boolean => header.cells.every((cell, i) => cell === cells[i])
  const listed = body.filter((row) => !isHeader(row))
  const rows = isLiteral ? listed : withoutComments(listed, header, refuse)
  if (rows.length === 0) throw refuse('the header has no rows below it', header.line)
  const isNamed = hasRowNames(header, rows, delimiter)
  if (isNamed) {
    const problem = 'every row has one more cell than the header. As in R, the first is its name, {column1}'
    emit((rows.every(isQuoted) ? note : warning)('table-header', `${escapeTerminalText(name)}: ${problem}`))
  }
  const table = alignColumns(isNamed ? { ...header, cells: ['', ...header.cells] } : header, rows, refuse)
  if (findStatusColumn(table.columns) < 0) return { ...table, delimiter }
  return {
    columns: table.columns.map(unprotectCsvCell),
    rows: table.rows.map((row) => ({ ...row, cells: row.cells.map(unprotectCsvCell) })),
    delimiter,
    origin: 'edited',
  }
}

/** Returns a header that is as wide as the first row. */
function numberColumns(records: readonly TableRecord[]): TableRecord | undefined {
  const first = records.find(({ raw }) => !COMMENT.test(raw)) ?? records[0]
  return first && { ...first, cells: first.cells.map((_, i) => `column${i + 1}`) }
}

/** Gives every row one cell for each column, and leaves out the empty columns. */
function alignColumns(
  header: TableRecord,
  rows: readonly TableRecord[],
  refuse: Refuse,
): Omit<ParameterTable, 'delimiter'> {
  const width = header.cells.findLastIndex((cell) => cell !== '') + 1
  for (const { line, cells } of rows) {
    if (cells.slice(header.cells.length).every((cell) => cell === '')) continue
    const problem = `the row has ${formatCount(cells.length, 'cell')}, but line ${header.line} has ${width}`
    throw refuse(problem, line)
  }
  const used = [...header.cells.keys()].filter((i) => header.cells[i] || rows.some(({ cells }) => cells[i]))
  const columns = used.map((i, position) => header.cells[i] || `column${position + 1}`)
  const aligned = rows.map(({ line, cells }) => ({
    line,
    cells: used.map((i) => cells[i] ?? ''),
    ...(cells.length < width && { missingFrom: used.findIndex((i) => i >= cells.length) }),
  }))
  return { columns, rows: aligned }
}

/** Refuses a cell of several lines if its quotes are malformed, or if its first and last line could each be a row. */
function assertQuotesClosed({ raw, line, cells }: TableRecord, delimiter: string, refuse: Refuse): void {
  const lines = raw.split('\n')
  if (lines.length === 1) return
  const isRow = (text = ''): boolean => text.split(delimiter).length >= cells.length
  const isWellFormed = (): boolean => {
    try {
      return parse(raw, { delimiter, trim: delimiter.trim() !== '' }).length === 1
    } catch {
      return false
    }
  }
  if (!COMMENT.test(raw) && !(isRow(lines[0]) && isRow(lines.at(-1))) && isWellFormed()) return
  throw refuse(
    `a quotation mark is not closed in this line, so its cell would reach to line ${line}. If that is meant, add --literal`,
    line - lines.length + 1,
  )
}

/** Leaves out the comments, and refuses one that could be a row. If all rows are values such as `#1` or `#ff0000`, none is a comment. */
function withoutComments(
  rows: readonly TableRecord[],
  header: TableRecord,
  refuse: Refuse,
): readonly TableRecord[] {
  if (rows.every(({ cells }) => /^#(?:\d+|[\da-f]{6})$/i.test(cells[0] ?? ''))) return rows
  const width = countFilled(header)
  // In a single column, only the space after the sign sets a comment apart.
  const couldBeRow = (row: TableRecord): boolean =>
    (width > 1 && countFilled(row) >= width) ||
    (/^ *#[^#\s,;|]/.test(row.raw) && (width === 1 || countFilled(row) > 1))
  const doubtful = rows.find((row) => COMMENT.test(row.raw) && couldBeRow(row))
  if (doubtful !== undefined)
    throw refuse(
      'the row starts with #, so it may be a comment. Delete it, or add --literal to run it',
      doubtful.line,
    )
  return rows.filter(({ raw }) => !COMMENT.test(raw))
}

function countFilled({ cells }: ParameterTableRow): number {
  return cells.filter((cell) => cell !== '').length
}

function isQuoted({ raw }: TableRecord): boolean {
  return raw.startsWith('"')
}

/** Whether each row starts with a name that the header has no cell for. Between commas, an extra cell may be a decimal comma. */
function hasRowNames(header: TableRecord, rows: readonly TableRecord[], delimiter: string): boolean {
  const isNumbered = rows.every((row, i) => isQuoted(row) && row.cells[0] === String(i + 1))
  return (
    rows.every(({ cells }) => cells.length === header.cells.length + 1) &&
    rows.some(({ cells }) => cells.at(-1) !== '') &&
    new Set(rows.map(({ cells }) => cells[0])).size === rows.length &&
    (delimiter !== ',' ||
      isNumbered ||
      (rows.some(({ raw }) => !/,-?\d+,\d+(?:,|$)/.test(raw)) && rows.every(isQuoted)))
  )
}

function decode(bytes: Buffer, name: string, emit: Emit): string {
  if (WORKBOOKS.includes(bytes.toString('hex', 0, 4)))
    throw usageError(`${escapeTerminalText(name)} is a workbook: save its sheet as "CSV UTF-8"`)
  const guessed = `${escapeTerminalText(name)} is not in UTF-8, and is read as Windows-1252. Check it with --dry-run`
  const text = decodeText(bytes, undefined, () => emit(warning('table-encoding', guessed)))
  if (text.includes('\0'))
    throw usageError(`${escapeTerminalText(name)} is not a text file: save the table as "CSV UTF-8"`)
  // Old programs end a file with Ctrl-Z.
  return text.endsWith('\x1a') ? text.slice(0, -1) : text
}

/** Parses the non-empty records of a table. With `limit`, only that many lines are read and parse errors are ignored. */
function parseRecords(text: string, delimiter: string, limit?: number): TableRecord[] {
  const rows: TableRecord[] = []
  const source = Buffer.from(text.replace(/\r\n?/g, '\n'))
  let start = 0
  parse(source, {
    delimiter,
    record_delimiter: '\n',
    ltrim: delimiter.trim() !== '',
    relax_column_count: true,
    relax_quotes: true,
    skip_empty_lines: true,
    ...(limit !== undefined && { to_line: limit, skip_records_with_error: true }),
    on_record: (record: string[], { lines, bytes }) => {
      const raw = source.toString('utf8', start, bytes).replace(/^\s*\n|\n$/g, '')
      start = bytes
      const cells = record.map((cell) => cell.trim())
      if (cells.some((cell) => cell !== '')) rows.push({ line: lines, cells, raw })
      return null
    },
  })
  return rows
}

/** Without a header, only a delimiter that every row has can be told from the cells' text. @throws if several could be meant */
function findSharedDelimiter(text: string, refuse: Refuse): string | undefined {
  const rowsOf = (delimiter: string): TableRecord[] =>
    parseRecords(text, delimiter, SAMPLE_RECORDS).filter(({ raw }) => !COMMENT.test(raw))
  const shared = DELIMITERS.filter((delimiter) => {
    const widths = new Set(rowsOf(delimiter).map(({ cells }) => cells.length))
    return widths.size === 1 && !widths.has(1)
  })
  if (shared.includes('\t')) return '\t'
  if (shared.length < 2) return shared.find((delimiter) => delimiter !== ',')
  const [first, second = ''] = shared
  const cells = rowsOf(second).flatMap((row) => row.cells)
  if (
    shared.length === 2 &&
    first === ',' &&
    cells.every((cell) => !cell.includes(',') || DECIMAL_COMMA.test(cell))
  )
    return second
  throw refuse(
    `its separator could be ${shared.join(' or ')}. Name it in a first line, such as sep=${second}`,
  )
}

/** Picks the delimiter that yields the most names from `wanted`, and then the most rows of equal width. */
function detectDelimiter(text: string, wanted: ReadonlySet<string>): string {
  if (SPACED_TABLE.test(text)) return ' '
  // A single column shows no delimiter, so its decimal commas would be taken for one.
  const lines = text
    .trim()
    .split(/[\r\n]+/)
    .filter((line) => !COMMENT.test(line))
  const split = lines.filter((line) => /[,;\t|]/.test(line))
  if (split.length > 0 && split[0] !== lines[0] && split.every((line) => DECIMAL_COMMA.test(line.trim())))
    return ';'
  const scored = DELIMITERS.map((delimiter) => {
    const records = parseRecords(text, delimiter, SAMPLE_RECORDS)
    const [header, ...rows] = records.slice(headerIndex(records, wanted))
    const width = header?.cells.length ?? 0
    const alike = width > 1 ? 1 + rows.filter(({ cells }) => cells.length === width).length : 0
    return { delimiter, found: header ? matches(header, wanted) : 0, alike, width }
  })
  return (
    scored.sort((a, b) => b.found - a.found || b.alike - a.alike || b.width - a.width)[0]?.delimiter ?? ','
  )
}

/**
 * Finds the header: the first of the rows that contain the most names from `wanted`. A row counts as a title and is skipped
 * if it fills at most half as many cells as the fullest of these rows.
 */
function headerIndex(records: readonly TableRecord[], wanted: ReadonlySet<string>): number {
  const maxMatches = Math.max(0, ...records.map((row) => matches(row, wanted)))
  const best = records.filter((row) => matches(row, wanted) === maxMatches)
  // A header may start with `#` too, unless another row has the same names.
  const plain = best.filter(({ raw }) => !COMMENT.test(raw))
  const candidates = maxMatches > 0 && plain.length > 0 ? plain : best
  const widest = Math.max(0, ...candidates.map(countFilled))
  return Math.max(0, records.indexOf(candidates.find((row) => countFilled(row) * 2 > widest) as TableRecord))
}

function matches({ cells }: ParameterTableRow, wanted: ReadonlySet<string>): number {
  return new Set(cells.map(normalizeColumnName).filter((cell) => wanted.has(cell))).size
}
