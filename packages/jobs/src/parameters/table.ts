import { isUtf8 } from 'node:buffer'
import { escapeTerminalText, formatCount } from '@askee/core/text'
import { CsvError, parse } from 'csv-parse/sync'
import { usageError } from '../errors.ts'
import { type Emit, note, warning } from '../events.ts'

const DELIMITERS = [',', ';', '\t', '|']
/** The number of leading records that are sampled to detect the delimiter and the header. */
const SAMPLE_RECORDS = 100
/** Excel's optional first line, which declares the delimiter. */
const DELIMITER_LINE = /^"?sep=(.)"?(?=[\r\n])/i
/** Magic bytes of xlsx and ods, and of xls. */
const WORKBOOKS = ['504b0304', 'd0cf11e0']

export interface ParameterTableRow {
  /** The line of the file on which the row ends, from 1. */
  readonly line: number
  readonly cells: readonly string[]
}

/** A table with a header. Every row has one cell for each column; cells are trimmed text. */
export interface ParameterTable {
  readonly columns: readonly string[]
  readonly rows: readonly ParameterTableRow[]
  readonly delimiter: string
}

/** Normalizes a column name, ignoring case, Unicode form, spaces, underscores and hyphens. */
export function normalizeColumnName(name: string): string {
  const folded = name.normalize('NFC').toLowerCase()
  return folded.replace(/[\s_-]+/g, '')
}

/**
 * Parses a CSV-like table with any common delimiter and encoding. It skips empty rows, empty columns and title lines
 * above the header.
 * @param name the file's name, for messages
 * @param wanted column names that the caller expects. They distinguish the header from a title
 * @throws AskeeError `cli/usage` with the line at fault
 */
export function parseTable(
  bytes: Uint8Array,
  name: string,
  wanted: readonly string[],
  emit: Emit,
): ParameterTable {
  const refuse = (problem: string, line?: number): Error =>
    usageError(`${escapeTerminalText(name)}${line === undefined ? '' : `, line ${line}`}: ${problem}`)
  const decoded = decode(Buffer.from(bytes), name, emit)
  const text = decoded.replace(DELIMITER_LINE, '')
  const names = new Set(wanted.map(normalizeColumnName))
  const delimiter = DELIMITER_LINE.exec(decoded)?.[1] ?? detectDelimiter(text, names)
  let records: ParameterTableRow[]
  try {
    records = parseRecords(text, delimiter)
  } catch (error) {
    if (!(error instanceof CsvError)) throw error
    const line = text.slice(0, text.lastIndexOf('"')).split('\n').length
    throw error.code === 'CSV_QUOTE_NOT_CLOSED'
      ? refuse('a quotation mark is not closed', line)
      : refuse(escapeTerminalText(error.message), Number(error.lines))
  }
  const start = headerIndex(records.slice(0, SAMPLE_RECORDS), names)
  const [header, ...body] = records.slice(start)
  if (header === undefined) throw refuse('the table is empty')
  if (start > 0)
    emit(
      note(
        'table-header',
        `${escapeTerminalText(name)}: the header is line ${header.line}; the lines above it are skipped`,
      ),
    )
  const isHeader = ({ cells }: ParameterTableRow): boolean =>
    header.cells.every((cell, i) => cell === cells[i])
  const rows = body.filter((row) => !isHeader(row))
  if (rows.length === 0) throw refuse('the header has no rows below it', header.line)
  const width = header.cells.findLastIndex((cell) => cell !== '') + 1
  for (const { line, cells } of rows) {
    if (cells.length >= width && cells.slice(header.cells.length).every((cell) => cell === '')) continue
    const problem = `the row has ${formatCount(cells.length, 'cell')}, but the header in line ${header.line} has ${width}`
    throw refuse(problem, line)
  }
  const used = [...header.cells.keys()].filter((i) => header.cells[i] || rows.some(({ cells }) => cells[i]))
  const columns = used.map((i, position) => header.cells[i] || `column${position + 1}`)
  const repeated = columns.find((column, i) => columns.indexOf(column) < i)
  if (repeated !== undefined)
    throw refuse(`two columns are called ${escapeTerminalText(repeated)}`, header.line)
  return {
    columns,
    rows: rows.map(({ line, cells }) => ({ line, cells: used.map((i) => cells[i] ?? '') })),
    delimiter,
  }
}

function decode(bytes: Buffer, name: string, emit: Emit): string {
  if (WORKBOOKS.includes(bytes.toString('hex', 0, 4)))
    throw usageError(`${escapeTerminalText(name)} is a workbook: save its sheet as "CSV UTF-8"`)
  const encoding = detectEncoding(bytes)
  if (encoding === 'windows-1252')
    emit(
      warning(
        'table-encoding',
        `${escapeTerminalText(name)} is not in UTF-8, and is read as Windows-1252. Check it with --dry-run`,
      ),
    )
  // The decoder drops the byte order mark. Old programs end a file with Ctrl-Z.
  const text = new TextDecoder(encoding).decode(bytes)
  if (text.includes('\0'))
    throw usageError(`${escapeTerminalText(name)} is not a text file: save the table as "CSV UTF-8"`)
  return text.endsWith('\x1a') ? text.slice(0, -1) : text
}

function detectEncoding(bytes: Buffer): string {
  const start = bytes.toString('hex', 0, 2)
  if (/^(fffe|..00)$/.test(start)) return 'utf-16le'
  if (/^(feff|00..)$/.test(start)) return 'utf-16be'
  return isUtf8(bytes) ? 'utf-8' : 'windows-1252'
}

/** Parses the non-empty records of a table. With `limit`, only that many lines are read and parse errors are ignored. */
function parseRecords(text: string, delimiter: string, limit?: number): ParameterTableRow[] {
  const rows: ParameterTableRow[] = []
  parse(text.replace(/\r\n?/g, '\n'), {
    delimiter,
    record_delimiter: '\n',
    ltrim: delimiter !== '\t',
    relax_column_count: true,
    relax_quotes: true,
    skip_empty_lines: true,
    ...(limit !== undefined && { to_line: limit, skip_records_with_error: true }),
    on_record: (record: string[], { lines }) => {
      const cells = record.map((cell) => cell.trim())
      if (cells.some((cell) => cell !== '')) rows.push({ line: lines, cells })
      return null
    },
  })
  return rows
}

/** Picks the delimiter that yields the most names from `wanted`, and then the most rows of equal width. */
function detectDelimiter(text: string, wanted: ReadonlySet<string>): string {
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
function headerIndex(records: readonly ParameterTableRow[], wanted: ReadonlySet<string>): number {
  const filled = ({ cells }: ParameterTableRow): number => cells.filter((cell) => cell !== '').length
  const maxMatches = Math.max(0, ...records.map((row) => matches(row, wanted)))
  const candidates = records.filter((row) => matches(row, wanted) === maxMatches)
  const widest = Math.max(0, ...candidates.map(filled))
  return Math.max(0, records.indexOf(candidates.find((row) => filled(row) * 2 > widest) as ParameterTableRow))
}

function matches({ cells }: ParameterTableRow, wanted: ReadonlySet<string>): number {
  return new Set(cells.map(normalizeColumnName).filter((cell) => wanted.has(cell))).size
}
