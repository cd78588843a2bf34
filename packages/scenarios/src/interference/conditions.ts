/**
 * The background loads under which the foreground workloads are timed, in report order.
 * - `frozen`: the user is active, under the default rules.
 * - `returning`: the user returns while tasks use all CPUs.
 * - `computing…`: the rules allow work while the user is active; plain `computing` uses the profile `full`.
 * - `control-…`: a busy loop that must cause a slowdown, or the run is inconclusive.
 */
export const CONDITIONS = [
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
export type Condition = (typeof CONDITIONS)[number]

/** The conditions that occur under the default rules. They decide the overall verdict. */
export const CONDITIONS_UNDER_DEFAULT_RULES = ['frozen', 'returning'] as const satisfies readonly Condition[]
