import { basename, dirname } from 'node:path'
import { unprotectCsvCell } from '@askee/core'
import { escapeTerminalText } from '@askee/core/text'
import { usageError } from '../errors.ts'
import { type Emit, warning } from '../events.ts'
import { readFileArgument } from '../inputs/files.ts'
import { findInputs, type InputFile, type InputOptions } from '../inputs/find.ts'
import {
  bindTemplates,
  type FileTemplates,
  findTemplateNames,
  listUsedParameters,
  readTemplates,
} from '../parameters/file-template.ts'
import { findReferencedFiles, LIKE_A_PATH, reportMissingFiles } from '../parameters/files.ts'
import { checkStrayRows } from '../parameters/rows.ts'
import { checkSweep, MAX_JOBS, type ParameterSweep, reuseSpellings } from '../parameters/sweep.ts'
import {
  DECIMAL_COMMA,
  normalizeColumnName,
  type ParameterTable,
  parseTable,
  type TableOptions,
} from '../parameters/table.ts'
import {
  findPlaceholderNames,
  findPossibleInputs,
  listTemplateFields,
  parseTemplate,
} from '../parameters/template.ts'
import type { PlanningContext } from '../results/copy-record.ts'
import { RunRecord } from '../results/record.ts'

/** Matches numbers with thousands separators (1,250.5 or 1 250,5) and spreadsheet errors such as `#N/A`. */
const FORMATTED =
  /^(?:[-+]?\d{1,3}(?:(?:[,'\s]\d{3})+\.|(?:[.'\s]\d{3})+,)\d+|#(?:DIV\/0!|N\/A|NAME\?|NUM!|REF!|VALUE!))$/
/** Matches numbers with a typographic minus or full-width digits, which C reads as 0. */
const TYPOGRAPHIC = /^(?:[−–][\d.,]+|[－．]?[０-９][０-９．]*)$/
/** Matches the negative numbers of accounting, (2.5) and 2.5-, and estimates such as <0.5. */
const ANNOTATED = /^(?:\([\d.]+\)|[\d.]+-|(?:[<>≤≥~≈]|about|ca\.) ?[\d.]+)$/
const MISSING_VALUE = /^(?:NA|N\/A|n\.[ad]\.|NULL|[-?])$/i
/** Matches the other cells that stand in a column of numbers. */
const LIKE_A_NUMBER = /^(?:[-+]?inf|nan|none|\.|\d+%)$/i

export interface JobOptions extends InputOptions, TableOptions {
  readonly params?: string
  readonly sweep?: readonly ParameterSweep[]
  /** Whether a comma in a number such as 0,5 is a decimal separator. If undefined, ambiguous numbers are refused. */
  readonly decimalComma?: boolean
  /** Files that each task gets with its values filled in, and the tasks' own files under fixed names. */
  readonly template?: readonly string[]
  readonly placeholder: string
  readonly results?: string | readonly string[]
}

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
  /** For the table and each sweep, how many earlier rows have the same values. This gives each duplicate another random seed. */
  readonly repeats: readonly number[]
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
  readonly fileTemplates: FileTemplates
}

/**
 * Returns one job for every combination of input, table row and sweep values. The last sweep varies fastest.
 * @param words the program's arguments and environment values, whose placeholders show which parameters are used
 * @throws AskeeError `cli/usage`
 */
export async function generateJobs(
  options: JobOptions,
  words: readonly string[],
  context: PlanningContext,
): Promise<JobList> {
  const { emit } = context
  const { params, sweep: sweeps = [], placeholder, literal } = options
  if (!literal) for (const sweep of sweeps) checkSweep(sweep, words, emit)
  const inputs = await findInputs(options, context)
  const sources = await readTemplates(options.template ?? [], context.root)
  const wanted = [...findPlaceholderNames(words), ...findTemplateNames(sources)]
  const table =
    params === undefined
      ? undefined
      : parseTable(await readFileArgument(params), params, wanted, emit, options)
  const columns = table?.columns ?? []
  const parameters = [...columns, ...sweeps.map(({ name }) => name)]
  const templates = words.map((word) => parseTemplate(word, placeholder, parameters, emit))
  const fields = listTemplateFields(templates)
  const fileTemplates = bindTemplates(sources, parameters)
  const used = new Set([...fields.map(({ source }) => source), ...listUsedParameters(fileTemplates)])
  if (used.has('input') && isParameterUsedAsInput(options, parameters)) used.add(0)
  const isColumn = (name: string): boolean =>
    columns.map(normalizeColumnName).includes(normalizeColumnName(name))
  // A number such as {2020} is a name if it cannot be a position.
  const isNumberedColumn = (name: string): boolean =>
    Number(name) > columns.length + sweeps.length && words.some((word) => word.includes(`{${name}}`))
  if (
    params !== undefined &&
    options.header !== false &&
    !options.literal &&
    ![...wanted, ...findPlaceholderNames([options.results ?? []].flat())].some(isColumn) &&
    !columns.some(isNumberedColumn) &&
    !(table && hasEvidentHeader(table))
  )
    throw createHeaderError(params, columns)
  const total = sweeps.reduce((n, { values }) => n * values.length, inputs.length * (table?.rows.length ?? 1))
  if (parameters.length > 0 && total > MAX_JOBS)
    throw usageError(`that would be ${total} tasks; one run with parameters has at most ${MAX_JOBS}`)

  const labels = sweeps.some(({ fractions }) => fractions) ? readEarlierLabels(options.outputDir) : []
  const factors = sweeps.map((sweep, i) => {
    const { name } = sweep
    const values = reuseSpellings(sweep, labels, emit)
    const isUsed = used.has(columns.length + i)
    if (!isUsed)
      emit(
        warning(
          'unused-parameter',
          `no argument has {${name}}, so it changes only the tasks' random numbers`,
        ),
      )
    const files = isUsed
      ? findReferencedFiles(`--sweep ${name}`, columns.length + i, values, [context.root], context)
      : []
    const rows = values.map((text, k) => [{ text, file: files[k] }])
    return assignLabels(rows, ([cell]) => `${name}=${labelText(cell)}`)
  })
  if (table !== undefined) factors.unshift(choicesOf(table, options, used, context))
  const choices = factors.reduce(product, [{ cells: [], label: '', repeats: [] }])
  for (const source of literal ? [] : findPossibleInputs(templates)) {
    const i = source === 'input' && isParameterUsedAsInput(options, parameters) ? 0 : source
    if (typeof i !== 'number') continue
    const texts = new Set(
      choices.flatMap(({ cells }) => (cells[i]?.file === undefined ? (cells[i]?.text ?? []) : [])),
    )
    const parameter = `${i < columns.length ? 'column' : '--sweep'} ${escapeTerminalText(parameters[i] ?? '')}`
    reportMissingFiles(parameter, [...texts], options.files ?? [], context)
  }
  const jobs = inputs.flatMap((input, i) =>
    choices.map((choice, k) => ({ ...choice, input, number: i * choices.length + k + 1 })),
  )
  return { parameters, jobs, fileTemplates }
}

/** Returns the labels of the tasks that earlier runs submitted for this output folder. */
function readEarlierLabels(outputDir: string | undefined): string[] {
  const entries = outputDir === undefined ? [] : [...RunRecord.read(outputDir).values()]
  return entries.map(({ source = '' }) => basename(source))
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
      repeats: [...a.repeats, ...b.repeats],
    })),
  )
}

function choicesOf(
  table: ParameterTable,
  options: JobOptions,
  used: ReadonlySet<unknown>,
  context: PlanningContext,
): Combination[] {
  const { emit } = context
  const { columns } = table
  if (!options.literal && table.origin !== 'generated')
    checkStrayRows(table, options.params ?? '', used, emit)
  checkShortRows(table, options, used, emit)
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
      ? usedColumn(table, i, options, context)
      : table.rows.map(({ cells }) => ({ text: cells[i] ?? '' })),
  )
  const rows = table.rows.map((_, row) => byColumn.map((cells) => cells[row] as ParameterValue))
  // Results are named by the fewest leading columns that identify a row. An existing result keeps its name.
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

/** Refuses a row that ends before a column that the command uses. Other short rows warn, because their cells may have shifted. */
function checkShortRows(
  { columns, rows }: ParameterTable,
  { params }: JobOptions,
  used: ReadonlySet<unknown>,
  emit: Emit,
): void {
  const lastUsed = columns.findLastIndex((_, i) => used.has(i))
  const refused = rows.find(({ missingFrom = Infinity }) => missingFrom <= lastUsed)
  const row = refused ?? rows.find(({ missingFrom }) => missingFrom !== undefined)
  if (row?.missingFrom === undefined) return
  const problem = escapeTerminalText(
    `${params}, line ${row.line}: the row has no cell for column ${columns[row.missingFrom]}`,
  )
  if (refused !== undefined) throw usageError(problem)
  emit(warning('empty-cell', problem))
}

/**
 * Returns the values of a table column that the command uses, each with the local file that it names, if any. A number such as
 * 0,5 is an error unless an option says how to read it. In a comma-separated table it was quoted on purpose, and only warns.
 */
function usedColumn(
  table: ParameterTable,
  index: number,
  options: JobOptions,
  context: PlanningContext,
): ParameterValue[] {
  const { root, emit } = context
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
  const formatted = texts.findIndex((text) => FORMATTED.test(text) || TYPOGRAPHIC.test(text))
  if (formatted >= 0 && decimalComma !== false) {
    throw usageError(
      `${where(formatted)}: a program would misread ${escapeTerminalText(texts[formatted] ?? '')} as a number. Write a plain number, or pass the cell as it is with --no-decimal-comma`,
    )
  }
  const files = findReferencedFiles(column, index, texts, [root, dirname(params)], context)
  const cells = texts.map((text, row) => ({
    text: decimalComma === true && DECIMAL_COMMA.test(text) ? text.replace(',', '.') : text,
    file: files[row],
  }))
  const missing = cells.findIndex(({ text, file }) => file === undefined && LIKE_A_PATH.test(text))
  if (missing >= 0 && cells.some(({ text, file }) => file !== undefined && LIKE_A_PATH.test(text))) {
    const name = escapeTerminalText(texts[missing] ?? '')
    throw usageError(
      `${where(missing)}: there is no file ${name}, but other cells of the column name files. All its paths must start at one folder`,
    )
  }
  const empty = texts.indexOf('')
  if (empty >= 0) emit(warning('empty-cell', `${where(empty)}: the cell is empty`))
  const absent = texts.findIndex((text) => MISSING_VALUE.test(text))
  if (absent >= 0 && !options.literal && cells.some(({ text }) => Number(text)))
    emit(warning('empty-cell', `${where(absent)}: a program may read ${texts[absent]} as 0`))
  const annotated = texts.findIndex((text) => ANNOTATED.test(text))
  if (annotated >= 0 && !options.literal && cells.some(({ text }) => Number(text)))
    emit(warning('number-format', `${where(annotated)}: a program may misread ${texts[annotated]}`))
  const guarded = texts.findIndex((text) => unprotectCsvCell(text) !== text)
  if (guarded >= 0 && !options.literal && table.origin === undefined) {
    const problem = `the program gets ${escapeTerminalText(texts[guarded] ?? '')} with its apostrophe`
    const remedy = "If the table comes from a results.csv, keep that table's header and all its columns"
    emit(warning('table-apostrophe', `${where(guarded)}: ${problem}. ${remedy}`))
  }
  return cells
}

/** Whether the first row has only names, and another has a number. */
function hasEvidentHeader({ columns, rows }: ParameterTable): boolean {
  const isNumber = (cell: string): boolean => !Number.isNaN(Number(cell || 'empty'))
  // Only the first column often lacks a name.
  const isData = (cell: string, index: number): boolean =>
    isNumber(cell) ||
    [MISSING_VALUE, LIKE_A_NUMBER, ANNOTATED].some((pattern) => pattern.test(cell)) ||
    (index > 0 && cell === `column${index + 1}`)
  return !columns.some(isData) && rows.some(({ cells }) => cells.some(isNumber))
}

/** The first row may be data if no argument names a column, and would then be lost. */
function createHeaderError(params: string, columns: readonly string[]): Error {
  const text = `${params} starts with ${columns.join(', ')}. If that line is a task, add --no-header. If it has the names of the columns, use one in an argument, as in {${columns[0]}}, or add --literal`
  return usageError(escapeTerminalText(text))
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
  const duplicates = new Map<string, number>()
  return rows.map((cells) => {
    const values = cells.map(({ text }) => text).join('\0')
    const repeat = duplicates.get(values) ?? 0
    duplicates.set(values, repeat + 1)
    const baseLabel = labelOf(cells)
    let n = counts.get(baseLabel) ?? 0
    while (n > 0 && counts.has(`${baseLabel}~${n + 1}`)) n++
    const label = n === 0 ? baseLabel : `${baseLabel}~${n + 1}`
    counts.set(label, 1).set(baseLabel, n + 1)
    return { cells, label, repeats: [repeat] }
  })
}
