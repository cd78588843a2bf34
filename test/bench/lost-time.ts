/** Works out how much CPU time an interruption cost a task, from its progress and the CPU time spent on it. */

/** Reports this soon after an interruption may still describe the run before it. Milliseconds of CPU time. */
const SETTLING_MS = 3_000

/** A progress report, at the moment when it arrived. */
export interface ProgressSample {
  readonly fuel: number
  /** CPU time spent on the task in all attempts so far, in milliseconds. */
  readonly cpuTime: number
}

/**
 * Compares the last report before the interruption with the first later one that exceeds it. The loss is the CPU time
 * between them, less what their difference in fuel takes at the speed just before and after.
 * @param interruptedAt the CPU time spent when the interruption began
 * @returns milliseconds, or undefined without two reports on each side
 */
export function lostTime(samples: readonly ProgressSample[], interruptedAt: number): number | undefined {
  const [secondLast, last] = samples.filter(({ cpuTime }) => cpuTime <= interruptedAt).slice(-2)
  if (secondLast === undefined || last === undefined) return undefined
  const [first, second] = samples.filter(
    ({ cpuTime, fuel }) => cpuTime > interruptedAt + SETTLING_MS && fuel > last.fuel,
  )
  if (first === undefined || second === undefined) return undefined
  const timePerFuel =
    (last.cpuTime - secondLast.cpuTime + second.cpuTime - first.cpuTime) /
    (last.fuel - secondLast.fuel + second.fuel - first.fuel)
  return Math.max(0, first.cpuTime - last.cpuTime - (first.fuel - last.fuel) * timePerFuel)
}
