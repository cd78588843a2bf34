/** How many cases a test tries, or which: `quick` in `npm test`, `thorough` in CI and with `--heavy`. */
export function cases<T>(quick: T, thorough: T): T {
  return process.env.ASKEE_CASES === 'thorough' ? thorough : quick
}
