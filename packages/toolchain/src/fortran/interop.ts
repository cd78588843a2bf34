import { AskeeError } from '@askee/core'

/** The linker's warning about a `BIND(C)` name with two signatures. Fortran's own names begin or end with `_`. */
const MISMATCH =
  /signature mismatch: ([^_\s]\w*(?<!_))\n>>> defined as \((.*?)\) -> (\w+) .*\n>>> defined as \((.*?)\) -> (\w+) /g

/**
 * flang returns every structure through an extra argument, but C returns one with a single member as that member. The repair of
 * mismatched calls would shift the arguments and give a wrong result.
 * @throws AskeeError `cli/toolchain` if the linker's warnings show such a function
 */
export function refuseStructureResults(warnings: string): void {
  const countOf = (parameters = ''): number => parameters.match(/\w+/g)?.length ?? 0
  for (const [, name, first, firstResult, second, secondResult] of warnings.matchAll(MISMATCH)) {
    const extraResults = Number(secondResult !== 'void') - Number(firstResult !== 'void')
    if (extraResults !== 0 && countOf(first) - countOf(second) === extraResults)
      throw new AskeeError(
        'cli/toolchain',
        `Fortran and C disagree on the result of ${name}. A BIND(C) function cannot return a derived type with a single component`,
      )
  }
}
