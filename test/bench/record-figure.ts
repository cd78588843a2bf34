import { appendFileSync } from 'node:fs'

/** The times that tests measure on the way, with their limits. Tests only record them, and `times.ts` checks them. */
export const TIME_LIMITS = {
  'DSK-3': { what: 'from opening the tab to its first task', unit: 's', limit: 10 },
  'M-29': { what: 'from a code on the screen to a running task', unit: 's', limit: 30 },
  'GOV-6': { what: 'askee interference measure --quick', unit: 's', limit: 180 },
  'NET-4': { what: 'from waking to a result', unit: 's', limit: 60 },
  'NET-5': { what: 'CPU time of an agent without peers', unit: '% of a core', limit: 1 },
  'GOV-2': { what: 'from input to a frozen task, under Wine', unit: 'ms', limit: 250 },
} as const

export interface RecordedFigure {
  readonly id: keyof typeof TIME_LIMITS
  readonly value: number
}

/** Prints a figure. If a benchmark runs the test, also appends the figure to the benchmark's file. */
export function recordFigure(id: RecordedFigure['id'], value: number): void {
  const { what, unit } = TIME_LIMITS[id]
  process.stderr.write(`${id} ${what}: ${value.toFixed(1)} ${unit}\n`)
  const file = process.env.ASKEE_FIGURES
  if (file !== undefined) appendFileSync(file, `${JSON.stringify({ id, value })}\n`)
}
