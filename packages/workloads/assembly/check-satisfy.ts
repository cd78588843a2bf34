/** The checker for `satisfy`: verifies that every clause has a true literal. It cannot verify unsatisfiability. */
import { Reader, writeText } from './kit'
import { Formula, readFormula } from './lib/formula'

export function run(): void {
  const input = new Reader()
  const formula = readFormula(input.text(input.u32()))
  writeText(isSatisfied(formula, input.text()) ? 'right' : 'wrong')
}

function isSatisfied(formula: Formula, answer: string): bool {
  const words = answer.split(' ')
  if (words.length != formula.variables) return false
  const values = new StaticArray<bool>(formula.variables + 1)
  for (let variable = 1; variable < values.length; variable++) {
    const word = words[variable - 1]
    values[variable] = word == variable.toString()
    // Accept only the canonical form.
    if (!values[variable] && word != (-variable).toString()) return false
  }
  let isTrue = false
  for (let i = 0; i < formula.literals.length; i++) {
    const literal = formula.literals[i]
    if (literal != 0) isTrue = isTrue || values[abs(literal)] == literal > 0
    else if (isTrue) isTrue = false
    else return false
  }
  return true
}
