/** Works out how much CPU time an interruption cost a task, from its progress and the CPU time spent on it. */

/** For this much CPU time after an interruption, progress reports may be stale and are ignored. */
const SETTLING_MS = 3_000

/** A task's progress report, with the CPU time spent when it arrived. */
export interface ProgressSample {
  readonly fuel: number
  /** CPU time spent on the task in all attempts so far, in milliseconds. */
  readonly cpuTime: number
}

/**
 * Estimates the CPU time that an interruption wasted. It takes the CPU time between the progress reports before and after the
 * interruption, and subtracts the time that this much progress (measured in fuel) normally needs.
 * @param interruptedAt the CPU time spent when the interruption began
 * @returns milliseconds, or undefined unless there are two reports before and two after the interruption
 */
export function estimateLostCpuTime(
  samples: readonly ProgressSample[],
  interruptedAt: number,
): number | undefined {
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
