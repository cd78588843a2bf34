import { require } from '../kit'

const MAX_VARIABLES = 10_000

/** A formula in conjunctive normal form. */
export class Formula {
  constructor(
    readonly variables: i32,
    /** The concatenated clauses, each terminated by 0. A negative number is a negated variable. */
    readonly literals: Array<i32>,
  ) {}
}

/** Parses DIMACS CNF: comments (`c`), the header `p cnf VARIABLES CLAUSES`, and clauses terminated by 0. */
export function readFormula(text: string): Formula {
  let variables = 0
  const literals = new Array<i32>()
  const lines = text.split('\n')
  for (let at = 0; at < lines.length; at++) {
    const line = lines[at].trim()
    if (line.length == 0 || line.startsWith('c')) continue
    const words = line.split(' ')
    if (line.startsWith('p')) {
      require(variables == 0 && words.length >= 4 && words[1] == 'cnf')
      variables = I32.parseInt(words[2])
      require(variables > 0 && variables <= MAX_VARIABLES)
      continue
    }
    for (let i = 0; i < words.length; i++) {
      if (words[i].length == 0) continue
      const literal = I32.parseInt(words[i])
      require(abs(literal) <= variables && literal.toString() == words[i])
      literals.push(literal)
    }
  }
  require(literals.length > 0 && literals[literals.length - 1] == 0)
  return new Formula(variables, literals)
}
