/** Recognizes the rows of a spreadsheet that describe no task. */

const TOTAL =
  /^(?:(?:grand |sub-? ?)?total[es]?|(?:gesamt|zwischen)?summe|gesamt(?:ergebnis)?|totaal|итого|合计|合計) ?:?$/i
/** These may also be the values of a parameter, so a row's numbers must confirm them. */
const STATISTIC = /^(?:sum|mean|average|avg|mittelwert|moyenne|somme|all)? ?:?$/i
const UNIT = /^(?:[[(].+[\])]|%|°[CF]|(?:[kcmµμun]?[glLmMs]|min|h|days|years|K|bp|Hz)(?:\/\w+)?)$/
const RULE = /^:?[-=_]{3,}:?$/
const NOTE = /^\[.+\]$|^\*|:(?: |$)|\S+ \S+ \S+/

type Row = readonly string[]

function numberOf(cell = ''): number {
  return cell === '' ? Number.NaN : Number(cell.replace(',', '.'))
}

/** Returns the index of the first row that is probably no task, and what it looks like. */
export function findStrayRow(rows: readonly Row[]): { index: number; kind: string } | undefined {
  if (rows.length < 2) return undefined
  if (isUnitRow(rows)) return { index: 0, kind: 'the units of the columns' }
  const isSparse = (cells: Row): boolean => cells.length > 1 && cells.slice(1).every((cell) => cell === '')
  const hasProse = rows.some((cells) => !isSparse(cells) && NOTE.test(cells[0] ?? ''))
  const sums: number[] = []
  for (const [index, cells] of rows.entries()) {
    const [first = ''] = cells
    if (cells.every((cell) => RULE.test(cell))) return { index, kind: 'a separator' }
    if (!hasProse && isSparse(cells) && NOTE.test(first)) return { index, kind: 'a note' }
    const isAggregate = (cell: string, i: number): boolean => {
      const [value, sum] = [numberOf(cell), sums[i] ?? 0]
      const isNear = (exact: number): boolean => Math.abs(value - exact) < 0.005 * Math.abs(exact)
      return isNear(sum) || (first !== '' && isNear(sum / index) && value !== numberOf(rows[0]?.[i]))
    }
    const mayBeStatistic = index > 1 && STATISTIC.test(first) && (first !== '' || index === rows.length - 1)
    if ((index > 0 && TOTAL.test(cells.find(Boolean) ?? '')) || (mayBeStatistic && cells.some(isAggregate)))
      return { index, kind: 'a total or mean of the rows above it' }
    for (const [i, cell] of cells.entries()) sums[i] = (sums[i] ?? 0) + (numberOf(cell) || 0)
  }
  return undefined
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
