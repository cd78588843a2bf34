import { appendFileSync, closeSync, existsSync, openSync, readFileSync } from 'node:fs'
import { basename, dirname, join, sep } from 'node:path'
import { digestOf, formatCsvCell, orUndefined, protectCsvCell, renameWithRetrySync } from '@askee/core'
import { escapeTerminalText } from '@askee/core/text'
import { type Emit, note, warning } from '../events.ts'
import { tryStat } from '../inputs/files.ts'
import { ignoreAcceptedExitCode, PART_FILE, writeResultFile } from './outputs.ts'
import { RunRecord, type RunRecordEntry } from './record.ts'

const TABLE = /^results(?:-\d+)?\.csv$/
/**
 * The file with a line `DIGEST KIND` for each `results.csv` that a run wrote. Any other such table is the user's, and is not
 * replaced. A stored file may have only the digest.
 */
const WRITTEN = '.askee-tables'

const MAX_ANSWER_LENGTH = 1000
/** A larger output is not read for the table. */
export const MAX_ANSWER_BYTES = 4 * MAX_ANSWER_LENGTH

/** `parameters` for the table of a run with `--sweep` or `--params`, and `plain` for any other. */
type TableKind = 'parameters' | 'plain'

/** What the table says about a task before it has run. */
export interface TaskCells {
  readonly input: string | null
  readonly cells: readonly string[]
}

export interface ResultsTableRow extends TaskCells {
  /** The name of the task's result. */
  readonly name: string
  /** The task's record entry; undefined if the task was not submitted. */
  readonly entry: Pick<RunRecordEntry, 'failure' | 'cpuTimeMs'> | undefined
  /** Why volunteers could not finish the task, which then has no output. */
  readonly abortReason?: string | undefined
  /** The task's output, if it is one short line. The table has a last column for it if any row has one. */
  readonly answer?: string | undefined
}

/** Whether a path or a pattern ends with a name that generated tables have. */
export function hasTableName(path: string): boolean {
  return TABLE.test(basename(path))
}

/** Returns the latest line of {@link WRITTEN} for this file, if it is an unmodified table that a run generated. */
function findWrittenLine(path: string): string | undefined {
  if (!hasTableName(path)) return undefined
  return orUndefined(() => {
    const lines = readFileSync(join(dirname(path), WRITTEN), 'utf8').split('\n')
    const digest = digestOf(readFileSync(path))
    return lines.findLast((line) => line.includes(digest))
  })
}

/** Whether the file is an unmodified `results.csv` that a run generated. */
export function isResultsTable(path: string): boolean {
  return findWrittenLine(path) !== undefined
}

/** Whether the file is a generated table without parameters. A program that reads a whole folder of results does not expect one. */
export function isPlainResultsTable(path: string): boolean {
  const line = findWrittenLine(path)
  if (line === undefined) return false
  const [, kind = kindOfEarlierTable(path)] = line.trim().split(' ')
  return kind === 'plain'
}

/** A plain table's first column may have the name of a parameter. The folder's run record then shows which it is. */
function kindOfEarlierTable(path: string): TableKind {
  const header = /^\ufeff?(?:(input|task|item),)?status,(?!askee_)/.exec(readFileSync(path, 'utf8'))
  if (header === null) return 'parameters'
  const [, column] = header
  if (column === undefined) return 'plain'
  const entries = RunRecord.read(dirname(path)).values()
  const isParameter = entries.some(({ row, source }) => row !== undefined || source?.startsWith(`${column}=`))
  return isParameter ? 'parameters' : 'plain'
}

/** Whether the folder has a table that a run generated, under any name. */
export function hasResultsTable(directory: string): boolean {
  for (let n = 1; ; n++) {
    const path = join(directory, n === 1 ? 'results.csv' : `results-${n}.csv`)
    if (!existsSync(path)) return false
    if (isResultsTable(path)) return true
  }
}

/** Returns a task's standard output for the table, if it is one short line of text. */
export function formatAnswer(stdout: Buffer): string | undefined {
  const text = stdout.toString().trim()
  const isLine = text !== '' && !/[^\P{Cc}\t]|\ufffd/u.test(text)
  return isLine && text.length <= MAX_ANSWER_LENGTH ? text : undefined
}

/** Returns the content of `results.csv`. */
export function formatResultsTable(
  parameters: readonly string[],
  rows: readonly ResultsTableRow[],
  okExit: readonly number[] | undefined,
): Buffer {
  return formatCsv(listCells(parameters, rows, okExit))
}

function listCells(
  parameters: readonly string[],
  rows: readonly ResultsTableRow[],
  okExit: readonly number[] | undefined,
): string[][] {
  const hasInputs = rows.some(({ input }) => input !== null)
  const hasAnswers = rows.some(({ answer }) => answer !== undefined)
  const own = (name: string): string => (parameters.includes(name) ? own(`askee_${name}`) : name)
  const header = [
    ...(hasInputs ? [own('input')] : []),
    ...parameters,
    ...['status', 'exit_code', 'cpu_seconds', 'output', 'error'].map(own),
    ...(hasAnswers ? [own('answer')] : []),
  ]
  const lines = rows.map(({ input, cells, name, entry, abortReason, answer = '' }) => [
    ...(hasInputs ? [input ?? ''] : []),
    ...cells,
    ...(abortReason === undefined
      ? outcomeCells(name.replaceAll(sep, '/'), entry, okExit)
      : ['failed', '', '', '', abortReason]),
    ...(hasAnswers ? [answer] : []),
  ])
  return [header, ...lines]
}

export function formatCsv(lines: readonly (readonly string[])[]): Buffer {
  const text = lines.map((cells) => `${cells.map(formatCsvCell).join(',')}\n`).join('')
  // Excel reads UTF-8 only after a byte order mark.
  return Buffer.from(/\P{ASCII}/u.test(text) ? `\ufeff${text}` : text)
}

/** Writes a run's `results.csv`: one row for each task, in the order of the tasks, with the answers in the folder. */
export function writeResultsTable(
  directory: string,
  parameters: readonly string[],
  rows: readonly ResultsTableRow[],
  okExit: readonly number[] | undefined,
  emit: Emit,
  kind: TableKind = parameters.length > 0 ? 'parameters' : 'plain',
): void {
  const answered = rows.map((row) => {
    const path = join(directory, `${row.name}.out`)
    const file = ignoreAcceptedExitCode(row.entry?.failure, okExit) === null ? tryStat(path) : undefined
    return file?.isFile() && file.size <= MAX_ANSWER_BYTES
      ? { ...row, answer: formatAnswer(readFileSync(path)) }
      : row
  })
  writeTable(directory, listCells(parameters, answered, okExit), emit, kind)
}

/** Writes a header and rows to `results.csv`, or to `results-2.csv` and so on if that file is the user's. */
export function writeTable(
  directory: string,
  lines: readonly (readonly string[])[],
  emit: Emit,
  kind: TableKind = 'plain',
): void {
  const bytes = formatCsv(lines)
  const defaultPath = join(directory, 'results.csv')
  let path = defaultPath
  for (let n = 2; existsSync(path) && !(isResultsTable(path) && isWritable(path)); n++)
    path = join(directory, `results-${n}.csv`)
  if (path !== defaultPath)
    emit(
      warning(
        'renamed-table',
        `${escapeTerminalText(defaultPath)} is yours, was edited or is open in another program, so the table is ${escapeTerminalText(path)}`,
      ),
    )
  const part = join(directory, PART_FILE)
  appendFileSync(join(directory, WRITTEN), `${digestOf(bytes)} ${kind}\n`, { flush: true })
  writeResultFile(part, bytes, { flush: true })
  renameWithRetrySync(part, path)
  const protectedCell = lines.flat().find((cell) => protectCsvCell(cell) !== cell)
  if (protectedCell !== undefined) emit(note('table-apostrophe', explainApostrophe(path, protectedCell)))
}

/** A plain CSV reader keeps the apostrophe, and no spelling serves both it and a spreadsheet. */
function explainApostrophe(path: string, cell: string): string {
  const example = escapeTerminalText([...cell].slice(0, 30).join(''))
  return `in ${escapeTerminalText(path)}, text such as ${example} has an apostrophe, so that no spreadsheet runs it. --params and Python's askee.read_table remove it, but other readers do not`
}

/** False on Windows while a spreadsheet has the file open. */
function isWritable(path: string): boolean {
  try {
    closeSync(openSync(path, 'r+'))
    return true
  } catch {
    return false
  }
}

function outcomeCells(
  name: string,
  entry: ResultsTableRow['entry'],
  okExit: readonly number[] | undefined,
): string[] {
  if (entry?.failure === undefined) return ['no result', '', '', '', '']
  const { failure, cpuTimeMs } = entry
  const exitCode = failure === null ? '0' : (/^exit code (-?\d+)/.exec(failure)?.[1] ?? '')
  const seconds = cpuTimeMs === undefined ? '' : (cpuTimeMs / 1000).toFixed(3)
  return ignoreAcceptedExitCode(failure, okExit) === null
    ? ['ok', exitCode, seconds, `${name}.out`, '']
    : ['failed', exitCode, seconds, `${name}.failed/stdout`, failure ?? '']
}
