import { measureBareConnections } from '../../packages/network/test/bare-connections.ts'
import type { CrowdSample } from '../fixtures/crowd/crowd.ts'
import { SimulatedInternet } from '../fixtures/internet/internet.ts'
import { type CrowdMeasurement, CrowdRun, type CrowdRunInit, type ProcessCost } from './crowd-run.ts'
import type { BenchmarkReport, BenchmarkResult, ProgressLogger, Table } from './measure.ts'

/** Replicas per task with the default options. */
const REPLICAS = 2
const TASK_SECONDS = 60
const START_SECONDS_PER_VOLUNTEER = 0.06
const STEADY_SECONDS = 120
/** The measured time from the requester's death on. */
const RESTART_SECONDS = 180
/** The connection limit of the control, which is that of earlier versions. */
const CONTROL_LIMIT = 80

interface Scenario extends Omit<CrowdRunInit, 'count'> {
  readonly what: string
  /** What follows the steady time: the campaign runs to its end, does so after a restart, or is abandoned. */
  readonly ending: 'finish' | 'restart' | 'abandon'
}

const BASE = { path: 'direct', kind: 'light', taskSeconds: TASK_SECONDS, ending: 'finish' } as const
const SCENARIOS: Readonly<Record<string, Scenario>> = {
  direct: { ...BASE, what: 'directly', ending: 'restart' },
  steady: { ...BASE, what: 'directly', ending: 'abandon' },
  relay: { ...BASE, what: 'through one relay', path: 'relay', kind: 'minimal' },
  whole: { ...BASE, what: 'as whole agents', kind: 'whole' },
  // For crowds whose own processes would saturate the machine with tasks of a minute.
  long: { ...BASE, what: 'on tasks of five minutes', kind: 'minimal', taskSeconds: 300, ending: 'abandon' },
}

/**
 * M-24: one requester with many volunteers, each with one slot, on tasks of a minute.
 * @param smoke turns every minute into a second and shrinks the control, to check only that the benchmark runs
 */
export async function measureCrowd(
  log: ProgressLogger,
  count: number,
  names: readonly string[] = ['direct', 'relay'],
  { smoke = false } = {},
): Promise<BenchmarkReport | null> {
  const skipReason = SimulatedInternet.skipReason()
  if (skipReason !== undefined) {
    log(`M-24 is skipped: ${skipReason}`)
    return null
  }
  const scenarios = names.map((name) => {
    const scenario = SCENARIOS[name]
    if (scenario === undefined)
      throw new Error(`expected any of ${Object.keys(SCENARIOS).join(', ')}, received ${name}`)
    return scenario
  })
  const timeScale = smoke ? 1 / 60 : 1
  const results: ScenarioResult[] = []
  for (const scenario of scenarios) results.push(await runScenario(log, count, scenario, timeScale))
  log(`M-24: control, a requester with --max-connections ${CONTROL_LIMIT} …`)
  const control = await runControl(log, smoke ? count : CONTROL_COUNT, TASK_SECONDS * timeScale)
  const bare = await measureBareConnections(smoke ? count : 1000)
  return {
    results: results.flatMap((result) => rate(result, count, control, bare)),
    userTable: tabulate(results, count),
  }
}

function tabulate(results: readonly ScenarioResult[], count: number): Table {
  const row = (title: string, format: (steady: CrowdMeasurement) => string): string[] => [
    title,
    ...results.map(({ steady }) => format(steady)),
  ]
  return [
    [`${count.toLocaleString('en')} volunteers, connected`, ...results.map(({ what }) => what)],
    row("volunteers' time spent on tasks", ({ busy }) => `${busy.toFixed(1)} %`),
    row("project's mean CPU use", ({ requester }) => `${requester.cpu.toFixed(1)} % of a core`),
    row("project's mean traffic", ({ requester }) => `${(requester.traffic / 1000).toFixed(0)} kB/s`),
    row("project's peak memory", ({ requester }) => `${requester.memory.toFixed(0)} MiB`),
    row('slowest answer to a status request', ({ status }) => `${status.toFixed(0)} ms`),
  ]
}

interface ScenarioResult {
  readonly what: string
  readonly steady: CrowdMeasurement
  /** Percent of the slots that were busy over the steady time and the restart together. */
  readonly busyWithRestart?: number
}

async function runScenario(
  log: ProgressLogger,
  count: number,
  scenario: Scenario,
  timeScale: number,
): Promise<ScenarioResult> {
  const { what, ending, taskSeconds } = scenario
  // An abandoned campaign gets spare tasks too, so that a slow start cannot use them up.
  const extraSeconds = ending === 'finish' ? 0 : RESTART_SECONDS
  // The start takes longer in a larger crowd. The last round keeps the end of the campaign out of the measured time.
  const rounds = (STEADY_SECONDS + extraSeconds + count * START_SECONDS_PER_VOLUNTEER) / taskSeconds + 1
  const tasks = Math.ceil((count * rounds) / REPLICAS)
  log(`M-24: ${count} volunteers ${what}, ${tasks} tasks …`)
  const run = new CrowdRun({ ...scenario, count, taskSeconds: taskSeconds * timeScale }, log)
  try {
    await run.start()
    const began = performance.now()
    const elapsed = startStopwatch()
    let campaign = run.sweep('results', tasks)
    // The command ends with its agent, which may be stopped before the command is awaited.
    campaign.catch(() => undefined)
    await run.until(({ volunteers, started }) => volunteers === count || started >= tasks * REPLICAS)
    log(`  every volunteer had started a task after ${elapsed()}`)
    const steady = await run.measure(STEADY_SECONDS * timeScale)
    log(`  steady: ${formatMeasurement(steady)}`)
    let result: ScenarioResult = { what, steady }
    if (ending === 'abandon') return result
    if (ending === 'restart') {
      const sinceKill = startStopwatch()
      const restart = await run.measure(RESTART_SECONDS * timeScale, async () => {
        await run.restartRequester()
        // The command ends with its agent. The same command resumes the campaign.
        campaign = campaign.then((first) => (first.code === 0 ? first : run.sweep('results', tasks)))
        const isBack = ({ connections }: CrowdSample): boolean => !connections.includes(0)
        run.until(isBack).then(
          () => log(`  all were back ${sinceKill()} after the kill`),
          () => {},
        )
      })
      log(`  from kill -9 of the requester on: ${formatMeasurement(restart)}`)
      const busyTime = steady.busy * STEADY_SECONDS + restart.busy * RESTART_SECONDS
      result = { ...result, busyWithRestart: busyTime / (STEADY_SECONDS + RESTART_SECONDS) }
    }
    let isOver = false
    const finished = campaign.finally(() => (isOver = true))
    const { started, killed, busyTime } = await run.until(() => isOver)
    const { code, results, stderr } = await finished
    if (code !== 0 || results !== tasks)
      throw new Error(`expected ${tasks} results, found ${results}: ${stderr.slice(-2000)}`)
    log(
      `  all results after ${elapsed()}, with ${(started / tasks).toFixed(2)} replicas a task; ${killed} were killed`,
    )
    const overall = (100 * busyTime) / (count * (performance.now() - began))
    log(`  ${overall.toFixed(1)} % busy over the whole campaign, with its start and its last tasks`)
    return result
  } finally {
    await run.stop()
  }
}

function startStopwatch(): () => string {
  const began = performance.now()
  return () => `${((performance.now() - began) / 1000).toFixed(0)} s`
}

/** The crowd of the control is small, but larger than its requester's limit. */
const CONTROL_COUNT = 2 * CONTROL_LIMIT

async function runControl(
  log: ProgressLogger,
  count: number,
  taskSeconds: number,
): Promise<CrowdMeasurement> {
  const run = new CrowdRun({ ...BASE, count, taskSeconds }, log)
  try {
    await run.start()
    await run.restartRequester(['--max-connections', String(CONTROL_LIMIT)])
    // The command ends with its agent.
    run.sweep('results', count).catch(() => undefined)
    return await run.measure(taskSeconds / 2)
  } finally {
    await run.stop()
  }
}

function formatMeasurement({
  busy,
  atOnce,
  requester,
  relay,
  crowdCpu,
  maxConnections,
  status,
}: CrowdMeasurement): string {
  const cost = ({ cpu, memory, traffic }: ProcessCost): string =>
    `${cpu.toFixed(1)} % of a core, ${memory.toFixed(0)} MB, ${(traffic / 1000).toFixed(0)} kB/s`
  return [
    `${busy.toFixed(1)} % busy, ${atOnce} at once`,
    `requester ${cost(requester)}, slowest status ${status.toFixed(0)} ms`,
    ...(relay === undefined ? [] : [`relay ${cost(relay)}`]),
    `all volunteers ${crowdCpu.toFixed(0)} % of a core, at most ${maxConnections} connections each`,
  ].join('; ')
}

function rate(
  { what, steady, busyWithRestart }: ScenarioResult,
  count: number,
  control: CrowdMeasurement,
  bareMemory: number,
): BenchmarkResult[] {
  const limited = `${CONTROL_COUNT} volunteers, --max-connections ${CONTROL_LIMIT}`
  const row = (
    label: string,
    unit: string,
    [least, aim]: readonly [number, number],
    read: (one: CrowdMeasurement, served: number) => number,
    references: BenchmarkResult['references'] = [],
  ): BenchmarkResult => ({
    id: 'M-24',
    what: `${count} volunteers ${what}: ${label}`,
    value: read(steady, count),
    unit,
    least,
    aim,
    better: aim > least ? 'higher' : 'lower',
    references,
    control: { what: limited, value: read(control, CONTROL_LIMIT) },
    isInUserTable: true,
  })
  const busy = row('slots busy', '%', [90, 95], (one) => one.busy)
  const withRestart = {
    ...busy,
    what: `${busy.what}, with a restart`,
    value: busyWithRestart ?? 0,
    isInUserTable: false,
  }
  return [
    row('working at once', '', [1000, 10_000], ({ atOnce }) => atOnce, [
      { what: 'HTCondor (literature)', value: 10_000 },
    ]),
    busy,
    ...(busyWithRestart === undefined ? [] : [withRestart]),
    row(
      "requester's memory per 1,000",
      'MB',
      [500, 200],
      ({ requester }, served) => (1000 * requester.memory) / served,
      [{ what: 'a bare libp2p node with 1,000 connections', value: bareMemory }],
    ),
  ]
}
