import { randomInt } from 'node:crypto'
import { benchmarkSize } from '@askee/core/testing'
import { DAY, HOUR } from '@askee/core/units'
import { simulateWeek } from '@askee/simulator'
import type { BenchmarkResult, ProgressLogger } from './measure.ts'

const VOLUNTEERS = benchmarkSize(32, 6)
const CASES = [
  { what: 'yield of a week', night: 0, least: 85, aim: 95 },
  { what: 'yield with the requester off 12 h a day', night: 12 * HOUR, least: 75, aim: 90 },
] as const

/** M-25: measures the share of the allowed CPU time that goes into needed replicas, with the product's code on virtual time. */
export async function measureYield(log: ProgressLogger): Promise<BenchmarkResult[]> {
  const seed = benchmarkSize(randomInt(2 ** 32), 1)
  const results: BenchmarkResult[] = []
  for (const { night, ...row } of CASES) {
    const run = async (isBaseline: boolean): Promise<number> => {
      const { yieldPercent, tasks, duration, tail } = await simulateWeek({
        volunteers: isBaseline ? Math.max(6, VOLUNTEERS / 4) : VOLUNTEERS,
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
    const value = await run(false)
    const control = { what: 'no buffers, and half a CPU for each 2 GiB', value: await run(true) }
    results.push({ id: 'M-25', ...row, value, unit: '%', better: 'higher', references: [control], control })
  }
  return results
}
