import { basename, dirname, join, resolve, sep } from 'node:path'
import { escapeTerminalText, formatCount } from '@askee/core/text'
import { usageError } from '../errors.ts'
import { type Emit, type JobContext, note, warning } from '../events.ts'
import { readFileArgument, tryStat } from '../inputs/files.ts'
import { findInputs, type InputFile, type InputOptions } from '../inputs/find.ts'
import { MAX_JOBS, type ParameterSweep } from '../parameters/sweep.ts'
import { normalizeColumnName, type ParameterTable, parseTable } from '../parameters/table.ts'
import { findPlaceholderNames, listTemplateFields, parseTemplate } from '../parameters/template.ts'

/** Matches text that looks like a path: it has a separator or an extension, and is not a number. */
const LIKE_A_PATH = /^(?![-+]?[\d.,]+(?:e[-+]?\d+)?$).*(?:[/\\]|\.\w{1,8}$)/i
const DECIMAL_COMMA = /^[-+]?\d*,\d+(?:e[-+]?\d+)?$/i
/** Matches numbers with thousands separators (1,250.5 or 1 250,5) and spreadsheet errors such as `#N/A`. */
const FORMATTED =
  /^(?:[-+]?\d{1,3}(?:(?:[,'\s]\d{3})+\.|(?:[.'\s]\d{3})+,)\d+|#(?:DIV\/0!|N\/A|NAME\?|NUM!|REF!|VALUE!))$/

export interface JobOptions extends InputOptions {
  readonly params?: string
  readonly sweep?: readonly ParameterSweep[]
  /** Whether a comma in a number such as 0,5 is a decimal separator. If undefined, ambiguous numbers are refused. */
  readonly decimalComma?: boolean
  readonly placeholder: string
}

/** The value of one parameter. */
export interface ParameterValue {
  readonly text: string
  /** The file or folder that the text names, as an absolute path. */
  readonly file?: string | undefined
}

/** One row of the table, one value of a sweep, or a combination of them. */
interface Combination {
  readonly cells: readonly ParameterValue[]
  /** Text that identifies this combination in the result's name. It is empty if the run has no parameters. */
  readonly label: string
  /** How many earlier combinations have the same parameter values. This count gives each duplicate a different random seed. */
  readonly repeat: number
}

/** The input and parameter values of one task. */
export interface JobDefinition extends Combination {
  readonly input: InputFile
  /** The task's position in the run, starting at 1. */
  readonly number: number
}

export interface JobList {
  /** The parameter names: first the table's columns, then the sweeps. */
  readonly parameters: readonly string[]
  readonly jobs: readonly JobDefinition[]
}

/**
 * Returns one job for every combination of input, table row and sweep values. The last sweep varies fastest.
 * @param words the program's arguments and environment values, whose placeholders show which parameters are used
 * @throws AskeeError `cli/usage`
 */
export async function generateJobs(
  options: JobOptions,
  words: readonly string[],
  context: JobContext,
): Promise<JobList> {
  const { emit } = context
  const { params, sweep: sweeps = [], placeholder } = options
  const inputs = await findInputs(options, context)
  const wanted = findPlaceholderNames(words)
  const table =
    params === undefined ? undefined : parseTable(await readFileArgument(params), params, wanted, emit)
  const columns = table?.columns ?? []
  const isColumn = (name: string): boolean =>
    columns.map(normalizeColumnName).includes(normalizeColumnName(name))
  if (params !== undefined && !wanted.some(isColumn)) checkHeader(params, columns, emit)
  const clash = sweeps.find(({ name }) => columns.includes(name))
  if (clash !== undefined) throw usageError(`${clash.name} is both a column of the table and a --sweep`)
  const parameters = [...columns, ...sweeps.map(({ name }) => name)]
  const fields = listTemplateFields(words.map((word) => parseTemplate(word, placeholder, parameters)))
  const used = new Set(fields.map(({ source }) => source))
  if (used.has('input') && isParameterUsedAsInput(options, parameters)) used.add(0)
  const total = sweeps.reduce((n, { values }) => n * values.length, inputs.length * (table?.rows.length ?? 1))
  if (parameters.length > 0 && total > MAX_JOBS)
    throw usageError(`that would be ${total} tasks; one run with parameters has at most ${MAX_JOBS}`)

  const factors = sweeps.map(({ name, values }, i) => {
    const isUsed = used.has(columns.length + i)
    if (!isUsed)
      emit(
        warning(
          'unused-parameter',
          `no argument has {${name}}, so it changes only the tasks' random numbers`,
        ),
      )
    const files = isUsed ? findReferencedFiles(`--sweep ${name}`, values, ['.'], emit) : []
    const rows = values.map((text, k) => [{ text, file: files[k] }])
    return assignLabels(rows, ([cell]) => `${name}=${labelText(cell)}`)
  })
  if (table !== undefined) factors.unshift(choicesOf(table, options, used, emit))
  const choices = factors.reduce(product, [{ cells: [], label: '', repeat: 0 }])
  const jobs = inputs.flatMap((input, i) =>
    choices.map((choice, k) => ({ ...choice, input, number: i * choices.length + k + 1 })),
  )
  return { parameters, jobs }
}

/** Whether `{}` stands for the parameter's value, as in GNU parallel. True if the run has one parameter and no input files. */
export function isParameterUsedAsInput(options: InputOptions, parameters: readonly string[]): boolean {
  return parameters.length === 1 && options.each === undefined && options.inputDir === undefined
}

function product(outer: readonly Combination[], inner: readonly Combination[]): Combination[] {
  return outer.flatMap((a) =>
    inner.map((b) => ({
      cells: [...a.cells, ...b.cells],
      label: a.label === '' ? b.label : `${a.label},${b.label}`,
      repeat: a.repeat * inner.length + b.repeat,
    })),
  )
}

function choicesOf(
  table: ParameterTable,
  options: JobOptions,
  used: ReadonlySet<unknown>,
  emit: Emit,
): Combination[] {
  const { columns } = table
  if (columns.every((_, i) => !used.has(i))) {
    const example = `{${escapeTerminalText(columns[0] ?? '')}}`
    emit(
      warning(
        'unused-parameter',
        `no argument names a column, as ${example} would; the tasks differ only in their random numbers`,
      ),
    )
  }
  const byColumn = columns.map((_, i) =>
    used.has(i)
      ? usedColumn(table, i, options, emit)
      : table.rows.map(({ cells }) => ({ text: cells[i] ?? '' })),
  )
  const rows = table.rows.map((_, row) => byColumn.map((cells) => cells[row] as ParameterValue))
  // Results are named by the fewest leading columns that identify a row, so that a new row renames no other.
  const distinct = (width: number): number =>
    new Set(rows.map((cells) => cells.slice(0, width).map(labelText).join('\0'))).size
  const all = distinct(columns.length)
  const width = columns.findIndex((_, i) => distinct(i + 1) === all) + 1
  return assignLabels(rows, (cells) => {
    const texts = cells.slice(0, width).map(labelText)
    if (width === 1 && /^[\p{L}\p{N}]/u.test(texts[0] ?? '')) return texts[0] as string
    return texts.map((text, i) => `${labelText({ text: columns[i] ?? '' })}=${text}`).join(',')
  })
}

/**
 * Returns the values of a table column that the command uses, each with the local file that it names, if any. A number such as
 * 0,5 is an error unless an option says how to read it. In a comma-separated table it was quoted on purpose, and only warns.
 */
function usedColumn(table: ParameterTable, index: number, options: JobOptions, emit: Emit): ParameterValue[] {
  const { columns, rows, delimiter } = table
  const { params = '', decimalComma } = options
  const column = `column ${escapeTerminalText(columns[index] ?? '')}`
  const where = (row: number): string => `${escapeTerminalText(params)}, line ${rows[row]?.line}, ${column}`
  const texts = rows.map(({ cells }) => cells[index] ?? '')
  const withComma = texts.findIndex((text) => DECIMAL_COMMA.test(text))
  if (withComma >= 0 && decimalComma === undefined) {
    const text = texts[withComma] ?? ''
    const problem = `${where(withComma)}: ${text} may have a decimal comma. --decimal-comma passes ${text.replace(',', '.')} to the program, --no-decimal-comma passes the cell as it is`
    // Where commas separate the cells, such a cell was quoted on purpose.
    if (delimiter !== ',') throw usageError(problem)
    emit(warning('decimal-comma', problem))
  }
  const formatted = texts.findIndex((text) => FORMATTED.test(text))
  if (formatted >= 0 && decimalComma !== false) {
    throw usageError(
      `${where(formatted)}: a program would misread ${escapeTerminalText(texts[formatted] ?? '')} as a number. Write a plain number, or pass the cell as it is with --no-decimal-comma`,
    )
  }
  const files = findReferencedFiles(column, texts, ['.', dirname(params)], emit)
  const cells = texts.map((text, row) => ({
    text: decimalComma === true && DECIMAL_COMMA.test(text) ? text.replace(',', '.') : text,
    file: files[row],
  }))
  const missing = cells.findIndex(({ text, file }) => file === undefined && LIKE_A_PATH.test(text))
  if (missing >= 0 && cells.some(({ text, file }) => file !== undefined && LIKE_A_PATH.test(text))) {
    const name = escapeTerminalText(texts[missing] ?? '')
    throw usageError(`${where(missing)}: there is no file ${name}, but other cells of the column name files`)
  }
  const empty = texts.indexOf('')
  if (empty >= 0) emit(warning('empty-cell', `${where(empty)}: the cell is empty`))
  return cells
}

/** Refuses a table whose first row looks like data, because that row would silently be taken as the header. */
function checkHeader(params: string, columns: readonly string[], emit: Emit): void {
  const isFile = (cell: string): boolean =>
    tryStat(findReferencedFile(cell, ['.', dirname(params)]) ?? '')?.isFile() === true
  const value = columns.find((cell) => !Number.isNaN(Number(cell)) || isFile(cell))
  if (value !== undefined)
    throw usageError(
      `${escapeTerminalText(params)} starts with the value ${escapeTerminalText(value)}: add a first line with the names of the columns`,
    )
  emit(
    note(
      'table-header',
      `${escapeTerminalText(params)}: the columns are ${escapeTerminalText(columns.join(', '))}; that line is no task`,
    ),
  )
}

/**
 * Returns the local file or folder that each value of a parameter names. Emits a note about these files, because volunteers
 * will be able to read them. A plain word such as `test` counts as a path only if every value of the parameter names an
 * existing path. A folder counts only if it is inside one of `folders`.
 */
function findReferencedFiles(
  parameter: string,
  texts: readonly string[],
  folders: readonly string[],
  emit: Emit,
): (string | undefined)[] {
  const found = texts.map((text) => findReferencedFile(text, folders))
  const isEach = found.every((path, i) => path !== undefined || texts[i] === '')
  const isOutside = (path: string): boolean =>
    !folders.some((folder) => path.startsWith(join(resolve(folder), sep)))
  const outerFolders = new Set(
    found.filter((path) => path !== undefined && isOutside(path) && tryStat(path)?.isDirectory()),
  )
  const files = found.map((path, i) =>
    (isEach || LIKE_A_PATH.test(texts[i] ?? '')) && !outerFolders.has(path) ? path : undefined,
  )
  const [folder] = outerFolders
  if (folder !== undefined)
    emit(
      warning(
        'unsent-folder',
        `${parameter} names the folder ${escapeTerminalText(folder)}, which is not below the current one and is not sent. --files would send it`,
      ),
    )
  const brought = [...new Set(files.filter((path) => path !== undefined))]
  const example = brought.find(isOutside) ?? brought[0]
  if (example !== undefined)
    emit(
      note(
        'attached-files',
        `${parameter} brings ${formatCount(brought.length, 'path')} along, such as ${escapeTerminalText(example)}`,
      ),
    )
  return files
}

/** Looks up a parameter value as a path in each of `folders`. Values such as `.` and `/` are never treated as paths. */
function findReferencedFile(text: string, folders: readonly string[]): string | undefined {
  if (!/[^./\\]/.test(text)) return undefined
  return folders
    .map((folder) => resolve(folder, text))
    .find((path) => {
      const found = tryStat(path)
      return found?.isFile() === true || found?.isDirectory() === true
    })
}

function labelText(cell: ParameterValue | undefined): string {
  const text = cell?.file === undefined ? (cell?.text ?? '') : basename(cell.file)
  return text.replace(/[/\\\p{Cc}]/gu, '_')
}

/** Labels each row, and makes duplicate labels unique with a suffix: `a`, `a~2`. */
function assignLabels(
  rows: readonly ParameterValue[][],
  labelOf: (cells: readonly ParameterValue[]) => string,
): Combination[] {
  const counts = new Map<string, number>()
  return rows.map((cells) => {
    const baseLabel = labelOf(cells)
    const repeat = counts.get(baseLabel) ?? 0
    let n = repeat
    while (n > 0 && counts.has(`${baseLabel}~${n + 1}`)) n++
    const label = n === 0 ? baseLabel : `${baseLabel}~${n + 1}`
    counts.set(label, 1).set(baseLabel, n + 1)
    return { cells, label, repeat }
  })
}
