/**
 * `data/task-times.json` has the task times of nine jobs. Three are constructed. The others are from the execution records that the
 * WfCommons project publishes as WfInstances; `source` names each record.
 */
import { readFileSync } from 'node:fs'
import type { AssuranceMode } from '@askee/compute'
import { benchmarkSize } from '@askee/core/testing'
import { HOUR, MIB, SECOND } from '@askee/core/units'
import { runScenario } from '../../packages/simulator/src/mesh/scenario.ts'
import { simpleDuration } from '../fuzz/cost.ts'
import type { BenchmarkResult, ProgressLogger } from './measure.ts'

const VOLUNTEERS = benchmarkSize(30, 4)
/** The machines' speeds. Mixed ones range from half to twice the median. */
const POOLS = {
  equal: Array<number>(VOLUNTEERS).fill(1),
  mixed: Array.from({ length: VOLUNTEERS }, (_, i) => 2 ** (((i * 7) % 30) / 14.5 - 1)),
}

/** M-30: replays jobs on the product's requester and workers, with honest volunteers and the defaults of `askee run`. */
export async function measureRealJobs(log: ProgressLogger): Promise<BenchmarkResult[]> {
  const text = readFileSync(new URL('data/task-times.json', import.meta.url), 'utf8')
  const jobs = Object.entries<{ seconds: number[] }>(JSON.parse(text)).slice(0, benchmarkSize(undefined, 1))
  const runs: Record<'work' | 'duration', number>[] = []
  for (const [name, { seconds }] of jobs) {
    for (const [pool, speeds] of Object.entries(POOLS)) {
      const run = await replay(seconds.slice(0, benchmarkSize(undefined, 4)), speeds, 'audited')
      log(
        `M-30: ${name}, ${pool}: ${run.work.toFixed(2)} computations, ${run.duration.toFixed(2)} times as long`,
      )
      runs.push(run)
    }
  }
  const control = await replay(Array<number>(2 * VOLUNTEERS).fill(20), POOLS.equal, 'strict')
  const rows = [
    { ratio: 'work', what: 'computations for each result, worst job', least: 2.4, aim: 2.1 },
    { ratio: 'duration', what: 'duration ÷ a greedy schedule, worst job', least: 1.3, aim: 1.1 },
  ] as const
  return rows.map(({ ratio, ...row }) => {
    const values = runs.map((run) => run[ratio]).sort((a, b) => a - b)
    return {
      ...{ id: 'M-30', ...row, value: Math.max(...values), unit: '×', better: 'lower' },
      references: [{ what: 'the median job', value: values[values.length >> 1] ?? null }],
      control: { what: 'three replicas', value: control[ratio] },
    }
  })
}

async function replay(
  seconds: readonly number[],
  speeds: readonly number[],
  assurance: AssuranceMode,
): Promise<Record<'work' | 'duration', number>> {
  const times = seconds.map((time) => Math.round(Math.max(time, 0.1) * SECOND))
  const tasks = times.map((cpuTime, id) => ({ id, cpuTime, memoryBytes: 20 * MIB, crashes: false }))
  const job = { at: 0, tasks, timeLimit: 8 * HOUR, f: 1, assurance: 'audited' } as const
  const plan = {
    jobs: [job],
    volunteers: speeds.map((speed) => ({ slots: 1, joinsAt: 0, speed })),
    faults: [],
  }
  const greedy = simpleDuration(plan)
  const scenario = { ...plan, jobs: [{ ...job, assurance }], seed: 1, deadline: 100 * greedy + HOUR }
  const { world, jobs, requester } = await runScenario(scenario)
  if (world.violation) throw new Error(world.violation.message)
  const computed = tasks.reduce(
    (sum, task) => sum + requester.accounts.countComputations([task]) * task.cpuTime,
    0,
  )
  return {
    work: computed / times.reduce((a, b) => a + b),
    duration: (jobs[0]?.end?.at ?? Number.NaN) / greedy,
  }
}
