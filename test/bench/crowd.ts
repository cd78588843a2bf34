import { measureBareConnections } from '../../packages/network/test/bare-connections.ts'
import type { CrowdSample } from '../crowd/crowd.ts'
import { SimulatedInternet } from '../internet/internet.ts'
import {
  type CrowdMeasurement,
  CrowdRun,
  type CrowdRunInit,
  type ProcessCost,
  TASK_SECONDS,
} from './crowd-run.ts'
import type { BenchmarkResult, ProgressLogger } from './measure.ts'

/** Replicas per task with the default options. */
const REPLICAS = 2
const STEADY_SECONDS = 120
/** The measured time from the requester's death on. */
const RESTART_SECONDS = 180
/** The connection limit of the control, which is that of earlier versions. */
const CONTROL_LIMIT = 80

interface Scenario extends Omit<CrowdRunInit, 'count'> {
  readonly what: string
  readonly restarts: boolean
}

const SCENARIOS: Readonly<Record<string, Scenario>> = {
  direct: { what: 'directly', path: 'direct', kind: 'light', restarts: true },
  relay: { what: 'through one relay', path: 'relay', kind: 'light', restarts: false },
  whole: { what: 'as whole agents', path: 'direct', kind: 'whole', restarts: false },
}

/** M-24: one requester with many volunteers, each with one slot, on tasks of a minute. */
export async function measureCrowd(
  log: ProgressLogger,
  count: number,
  names: readonly string[] = ['direct', 'relay'],
): Promise<BenchmarkResult[] | null> {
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
  const results: ScenarioResult[] = []
  for (const scenario of scenarios) results.push(await runScenario(log, count, scenario))
  log(`M-24: control, a requester with --max-connections ${CONTROL_LIMIT} …`)
  const control = await runControl(log)
  const bare = await measureBareConnections()
  return results.flatMap((result) => rate(result, count, control, bare))
}

interface ScenarioResult {
  readonly what: string
  readonly steady: CrowdMeasurement
  /** Percent of the slots that were busy over the steady time and the restart together. */
  readonly busyWithRestart?: number
}

async function runScenario(log: ProgressLogger, count: number, scenario: Scenario): Promise<ScenarioResult> {
  const { what, restarts } = scenario
  // The start takes longer in a larger crowd. The last round keeps the end of the campaign out of the measured time.
  const rounds = (STEADY_SECONDS + (restarts ? RESTART_SECONDS : 0)) / TASK_SECONDS + count / 1000 + 1
  const tasks = Math.ceil((count * rounds) / REPLICAS)
  log(`M-24: ${count} volunteers ${what}, ${tasks} tasks …`)
  const run = new CrowdRun({ ...scenario, count }, log)
  try {
    await run.start()
    const elapsed = startStopwatch()
    let campaign = run.sweep('results', tasks)
    await run.until(({ volunteers }) => volunteers === count)
    log(`  every volunteer had started a task after ${elapsed()}`)
    const steady = await run.measure(STEADY_SECONDS)
    log(`  steady: ${formatMeasurement(steady)}`)
    let result: ScenarioResult = { what, steady }
    if (restarts) {
      const sinceKill = startStopwatch()
      const restart = await run.measure(RESTART_SECONDS, async () => {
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
    const { started, killed } = await run.until(() => isOver)
    const { code, results, stderr } = await finished
    if (code !== 0 || results !== tasks)
      throw new Error(`expected ${tasks} results, found ${results}: ${stderr.slice(-2000)}`)
    log(
      `  all results after ${elapsed()}, with ${(started / tasks).toFixed(2)} replicas a task; ${killed} were killed`,
    )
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

async function runControl(log: ProgressLogger): Promise<CrowdMeasurement> {
  const run = new CrowdRun({ count: CONTROL_COUNT, kind: 'light', path: 'direct' }, log)
  try {
    await run.start()
    await run.restartRequester(['--max-connections', String(CONTROL_LIMIT)])
    // The command ends with its agent.
    run.sweep('results', CONTROL_COUNT).catch(() => undefined)
    return await run.measure(TASK_SECONDS / 2)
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
  })
  const busy = row('slots busy', '%', [90, 95], (one) => one.busy)
  const withRestart = { ...busy, what: `${busy.what}, with a restart`, value: busyWithRestart ?? 0 }
  return [
    row('working at once', '', [1000, 10_000], ({ atOnce }) => atOnce, [
      { what: 'HTCondor (literature)', value: 10_000 },
    ]),
    busy,
    ...(busyWithRestart === undefined ? [] : [withRestart]),
    row(
      "requester's CPU per 1,000",
      '% of a core',
      [25, 5],
      ({ requester }, served) => (1000 * requester.cpu) / served,
    ),
    row(
      "requester's memory per 1,000",
      'MB',
      [500, 200],
      ({ requester }, served) => (1000 * requester.memory) / served,
      [{ what: 'a bare libp2p node with 1,000 connections', value: bareMemory }],
    ),
  ]
}
