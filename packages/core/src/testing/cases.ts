/** Selects a test's case count or case list: `quick` in `npm test`, `thorough` in CI and with `--heavy`. */
export function caseCount<T>(quick: T, thorough: T): T {
  return process.env.ASKEE_CASES === 'thorough' ? thorough : quick
}
