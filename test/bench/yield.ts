import { randomInt } from 'node:crypto'
import { benchmarkSize } from '@askee/core/testing'
import { DAY, HOUR } from '@askee/core/units'
import { simulateWeek } from '@askee/simulator'
import type { BenchmarkResult, ProgressLogger } from './measure.ts'

const VOLUNTEERS = benchmarkSize(500, 6)
const CASES = [
  { what: 'yield of a week', night: 0, least: 85, aim: 95 },
  { what: 'yield with the requester off 12 h a day', night: 12 * HOUR, least: 75, aim: 90 },
] as const

/** M-25: measures the share of the allowed CPU time that goes into needed replicas, in the virtual simulator. */
export function measureYield(log: ProgressLogger): BenchmarkResult[] {
  const seed = benchmarkSize(randomInt(2 ** 32), 1)
  return CASES.map(({ night, ...row }) => {
    const run = (isBaseline: boolean): number => {
      const { yieldPercent, tasks, duration, tail } = simulateWeek({
        volunteers: VOLUNTEERS,
        seed,
        night,
        isBaseline,
      })
      log(
        `M-25: ${row.what}, ${isBaseline ? 'baseline' : 'current'}, seed ${seed}: ${yieldPercent.toFixed(1)} %, ` +
          `${tasks} tasks in ${(duration / DAY).toFixed(1)} days, ${(tail / HOUR).toFixed(1)} h from 90 % to the end`,
      )
      return yieldPercent
    }
    const value = run(false)
    const control = { what: 'the rules of 5ffb351b', value: run(true) }
    return { id: 'M-25', ...row, value, unit: '%', better: 'higher', references: [control], control }
  })
}
