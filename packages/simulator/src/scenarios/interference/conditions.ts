/**
 * The background loads under which the foreground workloads are timed, in report order.
 * - `alone`, `alone-again`: no agent runs. The first is the baseline, and the second shows the measurement noise.
 * - `idle`: an agent runs, but has no tasks.
 * - `frozen`: the user is active, so the default rules keep the tasks frozen.
 * - `returning`: the user returns while tasks use all CPUs.
 * - `computing…`: the rules allow work while the user is active; plain `computing` uses the profile `full`.
 * - `control-…`: busy loops use all CPUs. If they cause no slowdown, the run is inconclusive.
 */
export const INTERFERENCE_CONDITIONS = [
  'alone',
  'alone-again',
  'idle',
  'frozen',
  'returning',
  'computing-quiet',
  'computing-normal',
  'computing',
  'control-normal',
  'control-nice',
] as const
export type InterferenceCondition = (typeof INTERFERENCE_CONDITIONS)[number]

/** The conditions that occur under the default rules. They decide the overall verdict. */
export const CONDITIONS_UNDER_DEFAULT_RULES = [
  'frozen',
  'returning',
] as const satisfies readonly InterferenceCondition[]

/** The conditions that are timed by themselves. The others follow each other when the user returns. */
export type SteadyCondition = Exclude<InterferenceCondition, 'returning' | 'frozen' | 'alone-again'>
