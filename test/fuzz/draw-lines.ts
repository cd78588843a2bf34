import { MIB, MINUTE, SECOND } from '@askee/core/units'
import type { LineInit } from '../../packages/simulator/src/mesh/line.ts'
import type { Scenario } from '../../packages/simulator/src/mesh/scenario.ts'
import type { SeededRandom } from '../../packages/simulator/src/shared/random.ts'
import { simpleDuration, transferTime } from './cost.ts'
import { ASSURANCES, drawFaults, TIME_LIMIT } from './draw-scenario.ts'

const LINES: readonly LineInit[] = [
  { down: 100, up: 100, roundTrip: 10 },
  { down: 100, up: 10, roundTrip: 30 },
  { down: 16, up: 1, roundTrip: 50 },
  { down: 50, up: 10, roundTrip: 250 },
  { down: 2, up: 0.5, roundTrip: 1000 },
]
/** Sizes that travel inline, as a block in memory, and through a partial file. */
const SIZES = [100, 15_000, 60_000, 400_000, 2 * MIB]

/** Draws a job with inputs and outputs of many sizes, between honest machines on home lines. */
export function drawLines(random: SeededRandom): Omit<Scenario, 'seed'> {
  const f = random.below(2)
  const volunteers = Array.from({ length: 2 * f + 1 + random.below(2) }, () => ({
    slots: random.pick([1, 2]),
    joinsAt: 0,
  }))
  const [inputBytes, outputBytes] = [random.pick(SIZES), random.pick(SIZES)]
  const tasks = Array.from({ length: 1 + random.below(5) }, (_, id) => {
    return {
      id,
      cpuTime: SECOND + random.below(10 * SECOND),
      memoryBytes: 20 * MIB,
      crashes: false,
      inputBytes,
      outputBytes,
    }
  })
  const timeLimit = random.pick([TIME_LIMIT, MINUTE])
  const jobs = [{ at: 0, tasks, timeLimit, f, assurance: random.pick(ASSURANCES) }]
  const lines = { requester: random.pick(LINES), volunteers: volunteers.map(() => random.pick(LINES)) }
  const plan = { tick: SECOND, jobs, volunteers, lines }
  const span = simpleDuration({ ...plan, faults: [] }) + transferTime(plan)
  const faults = random.happens(0.6) ? drawFaults(random, volunteers, span, plan) : []
  return { ...plan, faults, deadline: 20 * span + 30 * MINUTE }
}
