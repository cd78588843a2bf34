/**
 * The scheduler's contract on cost (CMP-19): computations against the planned replicas, duration against a simple schedule, and
 * each job's wait for the referee against one run of its own longest task.
 */

import type { Milliseconds } from '@askee/core'
import { SECOND } from '@askee/core/units'
import type { SimulatedTask } from '../../packages/simulator/src/mesh/program.ts'
import type { JobInit } from '../../packages/simulator/src/mesh/requester.ts'
import type { Scenario, ScenarioResult } from '../../packages/simulator/src/mesh/scenario.ts'

type Plan = Pick<Scenario, 'jobs' | 'secondProject' | 'volunteers' | 'faults'>
type UntimedScenario = Omit<Scenario, 'seed' | 'deadline'>
type ScenarioJob = Scenario['jobs'][number]

/** The highest ratios that a run may have, by the worst thing that happens in it. */
export const COST_LIMITS = {
  nothing: { work: 1.5, duration: 1.6, referee: 3 },
  'volunteers leave': { work: 2, duration: 2, referee: 3 },
  'slow lines': { work: 2, duration: 2, referee: 3 },
  'tasks fail': { work: 3, duration: 3, referee: 4 },
  faults: { work: 6, duration: 8, referee: 8 },
  cheaters: { work: 12, duration: 40, referee: 12 },
} as const

export interface Cost {
  readonly trouble: keyof typeof COST_LIMITS
  readonly work: number
  readonly duration: number
  readonly referee: number
}

/** The time that the agents need to connect, announce a job and settle its last task. */
const START_TICKS = 10
/** How many successive runs of a slow referee the simple schedule allows for. */
const REFEREE_ROUNDS = 2
/** The wait for the referee is sampled at this interval. */
const POLL_TICKS = 2
/** About how many callbacks an agent runs to receive a task and deliver its result. They take time on an overloaded machine. */
const CALLBACKS_PER_TASK = 20
/** The same for round trips, including those in which two transfers reach their speed. */
const ROUND_TRIPS_PER_TASK = 15
const CONSENT_MBPS = 10

/** Both references include one more computation of the longest task, because even one task may be audited. */
export function measureCost(scenario: Scenario, { requester, jobs }: ScenarioResult): Cost {
  const tasks = jobsOf(scenario).flatMap((job) =>
    job.tasks.map((task) => ({ task, job, time: timeOf(task, job) })),
  )
  const sum = (of: (one: (typeof tasks)[number]) => number): number =>
    tasks.reduce((total, one) => total + of(one), 0)
  const longest = Math.max(...tasks.map(({ time }) => time))
  return {
    trouble: troubleOf(scenario),
    work: requester.accounts.donated / (sum(({ job, time }) => plannedReplicas(job) * time) + longest),
    duration: Math.max(...jobs.map(({ end }) => end?.at ?? 0)) / referenceDuration(scenario),
    referee: Math.max(...jobs.map((job) => (job.refereeWait ?? 0) / refereeRunTime(scenario, job))),
  }
}

/** The longest duration that the contract allows for a run. */
export function durationLimit(scenario: UntimedScenario): Milliseconds {
  return Math.ceil(COST_LIMITS[troubleOf(scenario)].duration * referenceDuration(scenario))
}

function referenceDuration(scenario: UntimedScenario): Milliseconds {
  const longest = Math.max(...jobsOf(scenario).flatMap((job) => job.tasks.map((task) => timeOf(task, job))))
  const faultsEnd = Math.max(
    0,
    ...scenario.faults.map(({ at, duration }) => (Number.isFinite(duration) ? at + duration : 0)),
  )
  return (
    faultsEnd +
    simpleDuration(scenario) +
    transferTime(scenario) +
    longest +
    REFEREE_ROUNDS * longest * (1 / (scenario.researcher?.speed ?? 1) - 1) +
    START_TICKS * (scenario.tick ?? SECOND)
  )
}

function refereeRunTime({ tick = SECOND, researcher }: Scenario, job: JobInit): Milliseconds {
  return (
    Math.max(...job.tasks.map((task) => timeOf(task, job))) / (researcher?.speed ?? 1) + POLL_TICKS * tick
  )
}

/** Describes the limit that a run has exceeded, if any. */
export function findExcess({ trouble, work, duration, referee }: Cost): string | undefined {
  const limit = COST_LIMITS[trouble]
  if (work > limit.work)
    return `it took ${work.toFixed(2)} times the planned computations, more than ${limit.work}`
  if (referee > limit.referee)
    return `a job waited for the referee ${referee.toFixed(2)} times as long as its longest task takes, more than ${limit.referee}`
  if (duration <= limit.duration) return undefined
  return `it took ${duration.toFixed(2)} times as long as a simple schedule, more than ${limit.duration}`
}

/** The duration if each task's replicas go, in order, to the first free slots of distinct honest machines that stay. */
export function simpleDuration(plan: Plan): Milliseconds {
  const machines = plan.volunteers.filter((one, index) => {
    const isLeaving = plan.faults.some(
      ({ kind, machine, duration }) => machine === index && kind !== 'overload' && !Number.isFinite(duration),
    )
    return !one.cheats && !one.cpuPercent && !isLeaving
  })
  const largest = Math.max(
    ...jobsOf(plan).flatMap(({ tasks }) => tasks.map(({ memoryBytes }) => memoryBytes)),
  )
  const overloads = plan.faults.flatMap((one) =>
    one.kind === 'overload' && !Number.isFinite(one.duration) ? one : [],
  )
  const share = Math.min(1, ...overloads.map((one) => one.share))
  const overhead = CALLBACKS_PER_TASK * Math.max(0, ...overloads.map((one) => one.callbackTime))
  const slots = machines.map(({ slots, speed = 1, memoryBytes = Number.POSITIVE_INFINITY, joinsAt }) => ({
    speed: speed * share,
    free: Array<number>(Math.min(slots, Math.floor(memoryBytes / largest))).fill(joinsAt),
  }))
  let end = 0
  for (const job of jobsOf(plan)) {
    for (const task of job.tasks) {
      for (const { free } of slots) free.sort((a, b) => a - b)
      const first = slots.toSorted((a, b) => (a.free[0] ?? 0) - (b.free[0] ?? 0))
      for (const { free, speed } of first.slice(0, plannedReplicas(job))) {
        free[0] =
          Math.max(job.at, free[0] ?? 0) + Math.min(task.cpuTime / speed, job.timeLimit / share) + overhead
        end = Math.max(end, free[0])
      }
    }
  }
  return Math.ceil(end)
}

/** The time that all replicas' data and messages would take, one after the other, over the slowest path within the consent's rate. */
export function transferTime({ jobs, lines }: Pick<Scenario, 'jobs' | 'lines'>): Milliseconds {
  if (lines === undefined) return 0
  const { requester, volunteers } = lines
  const down = Math.min(CONSENT_MBPS, requester.up, ...volunteers.map((line) => line.down))
  const up = Math.min(CONSENT_MBPS, requester.down, ...volunteers.map((line) => line.up))
  const messages =
    ROUND_TRIPS_PER_TASK * (requester.roundTrip + Math.max(...volunteers.map((line) => line.roundTrip)))
  const times = jobs.flatMap((job) =>
    job.tasks.map(
      ({ inputBytes = 0, outputBytes = 0 }) =>
        (plannedReplicas(job) * (inputBytes / down + outputBytes / up)) / 125 + messages,
    ),
  )
  return Math.ceil(times.reduce((sum, time) => sum + time, 0))
}

function jobsOf({ jobs, secondProject }: Plan): readonly ScenarioJob[] {
  return secondProject ? [...jobs, secondProject] : jobs
}

function plannedReplicas({ f, assurance }: ScenarioJob): number {
  return assurance === 'strict' ? 2 * f + 1 : f + 1
}

function timeOf({ cpuTime }: SimulatedTask, { timeLimit }: JobInit): Milliseconds {
  return Math.min(cpuTime, timeLimit)
}

function troubleOf(scenario: UntimedScenario): Cost['trouble'] {
  const { volunteers, faults, admission } = scenario
  if (volunteers.some(({ cheats }) => cheats)) return 'cheaters'
  const hasFaults = faults.some(({ kind, duration }) => kind === 'overload' || Number.isFinite(duration))
  if (hasFaults || admission?.outsiders.length) return 'faults'
  if (
    jobsOf(scenario).some(({ tasks, timeLimit }) =>
      tasks.some((task) => task.crashes || task.cpuTime > timeLimit),
    )
  )
    return 'tasks fail'
  if (scenario.lines) return 'slow lines'
  return faults.length > 0 ? 'volunteers leave' : 'nothing'
}

/** A Markdown table with the median, the maximum and the limit of each ratio. */
export function formatCostTable(costs: readonly Cost[]): string {
  const rows = Object.entries(COST_LIMITS).flatMap(([trouble, limits]) => {
    const own = costs.filter((cost) => cost.trouble === trouble)
    const cells = (['work', 'duration', 'referee'] as const).map((ratio) => {
      const sorted = own.map((cost) => cost[ratio]).sort((a, b) => a - b)
      return `${sorted[sorted.length >> 1]?.toFixed(2)} | ${sorted.at(-1)?.toFixed(2)} | ${limits[ratio]}`
    })
    return own.length === 0 ? [] : `| ${trouble} | ${own.length} | ${cells.join(' | ')} |`
  })
  const head =
    '| what happens | runs | computations: median | maximum | limit | duration: median | maximum | limit | wait for the referee: median | maximum | limit |'
  return [head, `|${' --- |'.repeat(11)}`, ...rows].join('\n')
}
