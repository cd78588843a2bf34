/**
 * Counts the solutions of the n-queens problem that extend the given prefixes (bit-mask backtracking, M. Richards,
 * 1997). A prefix places the queens of the first rows, and each prefix's search tree is independent.
 * Input: u32 n (1 to 24), u32 rows per prefix, u32 number of prefixes, then the columns of each prefix as u8.
 * Output: the number of solutions in decimal digits.
 */
import { DONE, MORE, Reader, require, writeText } from './kit'

/** Enough board positions to keep one call of `step` busy for a few milliseconds. */
const BOARDS_PER_STEP = 500_000
const LARGEST_N = 24

let input: Reader | null = null
let n: i32 = 0
let prefixRows: i32 = 0
let prefixesLeft: u32 = 0
let solutions: u64 = 0

// The search stack, one entry per row: the squares under attack, and those still to be tried.
const columns = new StaticArray<u32>(LARGEST_N + 1)
const rising = new StaticArray<u32>(LARGEST_N + 1)
const falling = new StaticArray<u32>(LARGEST_N + 1)
const open = new StaticArray<u32>(LARGEST_N + 1)
/** The row being searched. It is below `prefixRows` when the prefix is exhausted or invalid. */
let row: i32 = -1

export function step(): i32 {
  if (!input) start()
  let boards = BOARDS_PER_STEP
  while (boards > 0) {
    if (row < prefixRows) {
      if (prefixesLeft == 0) {
        writeText(solutions.toString())
        return DONE
      }
      prefixesLeft--
      placePrefix()
    } else {
      boards = search(boards)
    }
  }
  return MORE
}

function start(): void {
  const reader = new Reader()
  n = reader.u32()
  prefixRows = reader.u32()
  prefixesLeft = reader.u32()
  require(n >= 1 && n <= LARGEST_N && prefixRows >= 0 && prefixRows < n)
  input = reader
}

/** Places the queens of the next prefix. A prefix whose queens attack each other has no solutions. */
function placePrefix(): void {
  const reader = input!
  row = 0
  openRow(0, 0, 0, 0)
  for (let i = 0; i < prefixRows; i++) {
    const column = <i32>reader.u8()
    require(column < n)
    const queen: u32 = 1 << column
    if (row < i) continue // invalid prefix: consume the rest without searching
    if (unchecked(open[i]) & queen) descend(queen)
  }
}

/** Backtracks until the prefix is exhausted or `boards` placements were made, and returns the unused budget. */
function search(boards: i32): i32 {
  while (boards > 0 && row >= prefixRows) {
    const candidates = unchecked(open[row])
    if (candidates == 0) {
      row--
      continue
    }
    const queen = candidates & -candidates
    unchecked((open[row] = candidates ^ queen))
    boards--
    if (row == n - 1) solutions++
    else descend(queen)
  }
  return boards
}

function descend(queen: u32): void {
  const at = row
  row = at + 1
  openRow(
    at + 1,
    unchecked(columns[at]) | queen,
    (unchecked(rising[at]) | queen) << 1,
    (unchecked(falling[at]) | queen) >> 1,
  )
}

function openRow(at: i32, column: u32, rise: u32, fall: u32): void {
  unchecked((columns[at] = column))
  unchecked((rising[at] = rise))
  unchecked((falling[at] = fall))
  unchecked((open[at] = ((1 << n) - 1) & ~(column | rise | fall)))
}
