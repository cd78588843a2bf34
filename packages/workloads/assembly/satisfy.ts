/**
 * Solves a Boolean formula with the DPLL algorithm (Davis, Putnam, Logemann and Loveland, 1962).
 * Input: a formula in DIMACS CNF format. Output: each variable in order, negated if it is false, as in `1 -2 3`.
 * An unsatisfiable formula traps with `unreachable`, which f+1 volunteers must report.
 */
import { DONE, MORE, Reader, writeText } from './kit'
import { Formula, readFormula } from './lib/formula'

/** Enough literals to keep one call of `step` busy for a few milliseconds. */
const LITERALS_PER_STEP = 1_000_000

let formula: Formula | null = null
/** Outcomes of a unit propagation pass. */
const CONFLICT = 0
const UNCHANGED = 1
const ASSIGNED = 2

/** The value of each variable: 1 true, −1 false, 0 unassigned. */
let values: StaticArray<i8> = new StaticArray<i8>(0)
/** Literals in the order in which they were made true, and whether each was a guess. */
let trail: StaticArray<i32> = new StaticArray<i32>(0)
let guessed: StaticArray<bool> = new StaticArray<bool>(0)
let length: i32 = 0

export function step(): i32 {
  if (!formula) start()
  const literals = formula!.literals
  for (let visited = 0; visited < LITERALS_PER_STEP; visited += literals.length) {
    const forced = propagate(literals)
    if (forced == CONFLICT) backtrack()
    else if (forced == UNCHANGED && !guess()) return found()
  }
  return MORE
}

function start(): void {
  const input = new Reader()
  const read = readFormula(input.text())
  values = new StaticArray<i8>(read.variables + 1)
  trail = new StaticArray<i32>(read.variables)
  guessed = new StaticArray<bool>(read.variables)
  formula = read
}

/** Runs one pass of unit propagation over all clauses. */
function propagate(literals: Array<i32>): i32 {
  let outcome = UNCHANGED
  let isSatisfied = false
  let open = 0
  let last = 0
  for (let i = 0; i < literals.length; i++) {
    const literal = literals[i]
    if (literal != 0) {
      const value = values[abs(literal)]
      if (value == 0) {
        open++
        last = literal
      } else if (value > 0 == literal > 0) isSatisfied = true
      continue
    }
    if (!isSatisfied && open == 0) return CONFLICT
    if (!isSatisfied && open == 1) {
      assume(last, false)
      outcome = ASSIGNED
    }
    isSatisfied = false
    open = 0
  }
  return outcome
}

function assume(literal: i32, isGuess: bool): void {
  values[abs(literal)] = literal > 0 ? 1 : -1
  trail[length] = literal
  guessed[length++] = isGuess
}

/** Assigns true to the first unassigned variable. Returns false if all are assigned. */
function guess(): bool {
  for (let variable = 1; variable < values.length; variable++) {
    if (values[variable] != 0) continue
    assume(variable, true)
    return true
  }
  return false
}

/** Undoes the assignments since the last guess and assumes its opposite. Traps if there is no guess left. */
function backtrack(): void {
  while (length > 0) {
    const literal = trail[--length]
    values[abs(literal)] = 0
    if (!guessed[length]) continue
    assume(-literal, false)
    return
  }
  unreachable()
}

function found(): i32 {
  const words = new Array<string>()
  for (let variable = 1; variable < values.length; variable++) {
    words.push((values[variable] > 0 ? variable : -variable).toString())
  }
  writeText(words.join(' '))
  return DONE
}
