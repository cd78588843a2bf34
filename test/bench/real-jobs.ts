/**
 * `data/task-times.json` has the task times of nine jobs. Three are constructed. The others are from the execution records that the
 * WfCommons project publishes as WfInstances; `source` names each record.
 */
import { readFileSync } from 'node:fs'
import { benchmarkSize } from '@askee/core/testing'
import { HOUR, MIB, SECOND } from '@askee/core/units'
import type { AssuranceMode } from '@askee/requester'
import { runScenario } from '../../packages/simulator/src/mesh/scenario.ts'
import { simpleDuration } from '../fuzz/cost.ts'
import type { BenchmarkReport, BenchmarkResult, ProgressLogger } from './measure.ts'
import { median } from './statistics.ts'

const VOLUNTEERS = benchmarkSize(30, 4)
/** The machines' speeds. Mixed ones range from half to twice the median. */
const POOLS = {
  equal: Array<number>(VOLUNTEERS).fill(1),
  mixed: Array.from({ length: VOLUNTEERS }, (_, i) => 2 ** (((i * 7) % 30) / 14.5 - 1)),
}
/** Heartbeats dominate the cost of a long run, so they are made rarer while it keeps this many. */
const MIN_TICKS = 150
const SEEDS = benchmarkSize([1, 2, 3, 4, 5], [1])
/** Task times in seconds. Every replica can start at once or nearly so, and a few tasks have most of the work. */
const SMALL_JOBS = {
  doubling: Array.from({ length: 10 }, (_, i) => 2 ** i),
  'power-law': Array.from({ length: 25 }, (_, i) => 400 / (1 + ((7 * i + 3) % 25)) ** 1.5),
  'three-long': Array.from({ length: 30 }, (_, i) => (i % 10 === 4 ? 200 : 8)),
}

type Ratios = Record<'work' | 'duration', number>

/** M-30: replays jobs on the product's requester and workers, with honest volunteers and the defaults of `askee run`. */
export async function measureRealJobs(log: ProgressLogger): Promise<BenchmarkReport> {
  const text = readFileSync(new URL('data/task-times.json', import.meta.url), 'utf8')
  const jobs = Object.entries<{ seconds: number[] }>(JSON.parse(text)).slice(0, benchmarkSize(undefined, 1))
  const runs: Ratios[] = []
  for (const [name, { seconds }] of jobs) {
    for (const pool of ['equal', 'mixed'] as const)
      runs.push(await measureMedians(log, name, seconds.slice(0, benchmarkSize(undefined, 4)), pool))
  }
  // For these jobs the limits are only an aim.
  const small: Ratios[] = []
  for (const [name, seconds] of benchmarkSize(Object.entries(SMALL_JOBS), []))
    small.push(await measureMedians(log, name, seconds, 'mixed'))
  const control = await replay(Array<number>(2 * VOLUNTEERS).fill(20), POOLS.equal, 'strict', 1)
  const rows = [
    {
      ratio: 'work',
      what: 'computations for each result, worst job’s median of five seeds',
      least: 2.4,
      aim: 2.1,
    },
    {
      ratio: 'duration',
      what: 'duration ÷ a greedy schedule, worst job’s median of five seeds',
      least: 1.3,
      aim: 1.1,
    },
  ] as const
  const results = rows.map(({ ratio, ...row }): BenchmarkResult => {
    const values = runs.map((run) => run[ratio])
    return {
      ...{ id: 'M-30', ...row, value: Math.max(...values), unit: '×', better: 'lower' },
      references: [
        { what: 'the median job', value: median(values) },
        {
          what: 'the worst small, very uneven job',
          value: small.length > 0 ? Math.max(...small.map((run) => run[ratio])) : null,
        },
      ],
      control: { what: 'three replicas', value: control[ratio] },
      isInUserTable: ratio === 'work',
    }
  })
  const work = [...runs, ...small].map((run) => run.work)
  const userTable = [
    ['job', 'computations for each result'],
    ['the median job', median(work).toFixed(2)],
    ['the worst job', Math.max(...work).toFixed(2)],
  ]
  return { results, userTable }
}

/** One audit can repeat half of an uneven job's work, so a single seed measures luck. */
async function measureMedians(
  log: ProgressLogger,
  name: string,
  seconds: readonly number[],
  pool: keyof typeof POOLS,
): Promise<Ratios> {
  const runs: Ratios[] = []
  for (const seed of SEEDS) runs.push(await replay(seconds, POOLS[pool], 'audited', seed))
  const [work, duration] = [runs.map((run) => run.work), runs.map((run) => run.duration)]
  const format = (values: number[]): string =>
    `${median(values).toFixed(2)} (worst ${Math.max(...values).toFixed(2)})`
  log(`M-30: ${name}, ${pool}: ${format(work)} computations, ${format(duration)} times as long`)
  return { work: median(work), duration: median(duration) }
}

async function replay(
  seconds: readonly number[],
  speeds: readonly number[],
  assurance: AssuranceMode,
  seed: number,
): Promise<Ratios> {
  const times = seconds.map((time) => Math.round(Math.max(time, 0.1) * SECOND))
  const tasks = times.map((cpuTime, id) => ({ id, cpuTime, memoryBytes: 20 * MIB, crashes: false }))
  const job = { at: 0, tasks, timeLimit: 8 * HOUR, f: 1, assurance: 'audited' } as const
  const plan = {
    jobs: [job],
    volunteers: speeds.map((speed) => ({ slots: 1, joinsAt: 0, speed })),
    faults: [],
  }
  const greedy = simpleDuration(plan)
  const tick = SECOND * Math.max(1, Math.floor(greedy / MIN_TICKS / SECOND))
  const scenario = { ...plan, tick, jobs: [{ ...job, assurance }], seed, deadline: 100 * greedy + HOUR }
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
