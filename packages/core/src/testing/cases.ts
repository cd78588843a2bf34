/** Chooses how many cases a test runs: returns `quick` in `npm test`, and `thorough` in CI and with `--heavy`. */
export function chooseCaseCount<T>(quick: T, thorough: T): T {
  return process.env.ASKEE_CASES === 'thorough' ? thorough : quick
}
