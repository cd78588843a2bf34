/** Recognizes the rows of a spreadsheet that describe no task. */
import { escapeTerminalText } from '@askee/core/text'
import { usageError } from '../errors.ts'
import { type Emit, warning } from '../events.ts'
import { normalizeColumnName, type ParameterTable } from './table.ts'

const TOTAL =
  /^(?:(?:grand |sub-? ?)?total[es]?|(?:gesamt|zwischen)?summe|gesamt(?:ergebnis)?|totaal|итого|合计|合計) ?:?$/i
/** These may also be the values of a parameter, so a row's numbers must confirm them. */
const STATISTIC = /^(?:sum|mean|average|avg|mittelwert|moyenne|somme|all)? ?:?$/i
const UNIT = /^(?:[[(].+[\])]|%|°[CF]|(?:[kcmµμun]?[glLmMs]|min|h|days|years|K|bp|Hz)(?:\/\w+)?)$/
const RULE = /^:?[-=_]{3,}:?$/
const NOTE = /^\[.+\]$|^\*|:(?: |$)|\S+ \S+ \S+/

type Row = readonly string[]
type Stray = [index: number, kind: string]

function numberOf(cell = ''): number {
  return cell === '' ? Number.NaN : Number(cell.replace(',', '.'))
}

/**
 * Refuses a row that is probably no task. If that shows only with columns that the command does not read, it warns instead.
 * @param used the indexes of the columns that the command reads
 */
export function checkStrayRows(
  { columns, rows }: ParameterTable,
  name: string,
  used: ReadonlySet<unknown>,
  emit: Emit,
): void {
  const names = new Set(columns.map(normalizeColumnName))
  const strays = [
    ...findStrayRows(
      rows.map(({ cells }) => cells),
      names,
    ),
  ]
  if (strays[0] === undefined) return
  const read = rows.map(({ cells }) => cells.filter((_, i) => used.has(i)))
  const confirmed = new Map(read[0]?.length ? findStrayRows(read, names) : [])
  const [index, kind] = strays.find(([row]) => confirmed.has(row)) ?? strays[0]
  const problem = `${escapeTerminalText(name)}, line ${rows[index]?.line}: the row looks like ${kind}`
  const remedy = 'Remove it or start it with #. If it is a task, add --literal'
  if (confirmed.has(index)) throw usageError(`${problem}. ${remedy}`)
  const others = new Map(strays).size - 1
  const more = others > 0 ? ` (and ${others} more like it)` : ''
  emit(warning('stray-row', `${problem}, but runs as a task${more}. ${remedy}`))
}

/** Yields the index of each row that is probably no task, and what it looks like. */
function* findStrayRows(rows: readonly Row[], names: ReadonlySet<string>): Generator<Stray> {
  for (const [index, cells] of names.size > 1 ? rows.entries() : []) {
    const found = new Set(cells.map(normalizeColumnName).filter((cell) => names.has(cell)))
    if (found.size === Math.min(names.size, cells.length)) yield [index, 'the header of another table']
  }
  if (rows.length < 2) return
  if (isUnitRow(rows)) yield [0, 'the units of the columns']
  yield* findAnnotations(rows)
}

function* findAnnotations(rows: readonly Row[]): Generator<Stray> {
  const isSparse = (cells: Row): boolean => cells.length > 1 && cells.slice(1).every((cell) => cell === '')
  const hasProse = rows.some((cells) => !isSparse(cells) && NOTE.test(cells[0] ?? ''))
  const sums: number[] = []
  for (const [index, cells] of rows.entries()) {
    const [first = ''] = cells
    if (cells.every((cell) => RULE.test(cell))) yield [index, 'a separator']
    if (!hasProse && isSparse(cells) && NOTE.test(first)) yield [index, 'a note']
    const isAggregate = (cell: string, i: number): boolean => {
      const [value, sum] = [numberOf(cell), sums[i] ?? 0]
      const isNear = (exact: number): boolean => Math.abs(value - exact) < 0.005 * Math.abs(exact)
      return isNear(sum) || (first !== '' && isNear(sum / index) && value !== numberOf(rows[0]?.[i]))
    }
    const mayBeStatistic = index > 1 && STATISTIC.test(first) && (first !== '' || index === rows.length - 1)
    if ((index > 0 && TOTAL.test(cells.find(Boolean) ?? '')) || (mayBeStatistic && cells.some(isAggregate)))
      yield [index, 'a total or mean of the rows above it']
    for (const [i, cell] of cells.entries()) sums[i] = (sums[i] ?? 0) + (numberOf(cell) || 0)
  }
}

/** Whether the first row has no number, and has a unit above a column of numbers. Without a name, any text is a unit. */
function isUnitRow([first = [], ...others]: readonly Row[]): boolean {
  const isNumber = (cell?: string): boolean => !Number.isNaN(numberOf(cell))
  return (
    !first.some(isNumber) &&
    first.some(
      (cell, i) =>
        (UNIT.test(cell) || (cell !== '' && first[0] === '')) && others.every((cells) => isNumber(cells[i])),
    )
  )
}
