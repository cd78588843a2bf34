/** How much other programs are being slowed down. A field is null if its value is unknown. */
export interface SystemPressure {
  /** Scheduling latency in milliseconds. */
  readonly late: number | null
  /** Percentage of time in which some process stalls on memory. */
  readonly memory: number | null
}

/** Pressure at or above these values is noticeable. */
export const PRESSURE_THRESHOLDS = { late: 5, memory: 10 } as const satisfies SystemPressure
/** However high the pressure is, tasks keep at least this percentage of their allowed CPU share. */
const MIN_PERCENT = 5
const STEP_PERCENT = 5

export function findExceededPressureThresholds(pressure: SystemPressure): readonly (keyof SystemPressure)[] {
  return (['late', 'memory'] as const).filter((key) => (pressure[key] ?? 0) >= PRESSURE_THRESHOLDS[key])
}

/** Returns the next percentage of the allowed CPU share for tasks: it halves under pressure, or else rises by a step (GOV-6). */
export function nextBackoffPercent(percent: number, pressure: SystemPressure): number {
  return findExceededPressureThresholds(pressure).length > 0
    ? Math.max(MIN_PERCENT, percent / 2)
    : Math.min(100, percent + STEP_PERCENT)
}
