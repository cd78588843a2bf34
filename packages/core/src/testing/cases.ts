/** Chooses how many cases a test runs: `quick` by default and in CI, and `thorough` in `npm run test:soak`. */
export function chooseCaseCount<T>(quick: T, thorough: T): T {
  return process.env.ASKEE_CASES === 'thorough' ? thorough : quick
}

/** Whether benchmarks run at their smallest size, to find errors. Their figures then mean nothing. */
export const IS_SMOKE_RUN: boolean = process.env.ASKEE_CASES === 'smoke'

/** Chooses a benchmark's size: `full`, or `smallest` in a smoke run. */
export function benchmarkSize<T>(full: T, smallest: T): T {
  return IS_SMOKE_RUN ? smallest : full
}
