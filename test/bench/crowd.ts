import { measureBareConnections } from '../../packages/network/test/bare-connections.ts'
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
  const measured: (readonly [string, CrowdMeasurement])[] = []
  for (const scenario of scenarios) measured.push(...(await runScenario(log, count, scenario)))
  log(`M-24: control, a requester with --max-connections ${CONTROL_LIMIT} …`)
  const control = await runControl(log)
  const bare = await measureBareConnections()
  return measured.flatMap(([what, measurement]) =>
    rate(`${count} volunteers ${what}`, count, measurement, control, bare),
  )
}

async function runScenario(
  log: ProgressLogger,
  count: number,
  scenario: Scenario,
): Promise<(readonly [string, CrowdMeasurement])[]> {
  const { what, restarts } = scenario
  // Two more rounds cover the start, and keep the end of the campaign out of the measured time.
  const rounds = (STEADY_SECONDS + (restarts ? RESTART_SECONDS : 0)) / TASK_SECONDS + 2
  const tasks = Math.ceil((count * rounds) / REPLICAS)
  log(`M-24: ${count} volunteers ${what}, ${tasks} tasks …`)
  const run = new CrowdRun({ ...scenario, count }, log)
  try {
    await run.start()
    const began = performance.now()
    const elapsed = (): string => `${((performance.now() - began) / 1000).toFixed(0)} s`
    let campaign = run.sweep('results', tasks)
    await run.until(({ started }) => started >= count)
    log(`  as many tasks as volunteers had started after ${elapsed()}`)
    const measured = [[what, await run.measure(STEADY_SECONDS)] as const]
    if (restarts) {
      log('  killing the requester, and starting it again')
      const restart = async (): Promise<void> => {
        await run.restartRequester()
        // The command ends with its agent. The same command resumes the campaign.
        campaign = campaign.then(({ code, ...rest }) =>
          code === 0 ? { code, ...rest } : run.sweep('results', tasks),
        )
      }
      measured.push([
        `${what}, from kill -9 of the requester on`,
        await run.measure(RESTART_SECONDS, restart),
      ])
    }
    for (const [label, measurement] of measured) log(`  ${label}: ${formatMeasurement(measurement)}`)
    let isOver = false
    void campaign.finally(() => (isOver = true))
    const { started, killed, volunteers } = await run.until(() => isOver)
    const { code, results, stderr } = await campaign
    if (code !== 0 || results !== tasks)
      throw new Error(`expected ${tasks} results, found ${results}: ${stderr.slice(-2000)}`)
    log(
      `  all results after ${elapsed()}: ${volunteers} volunteers ran ${(started / tasks).toFixed(2)} replicas a task, ${killed} were killed`,
    )
    return measured
  } finally {
    await run.stop()
  }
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
  what: string,
  count: number,
  measurement: CrowdMeasurement,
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
    what: `${what}: ${label}`,
    value: read(measurement, count),
    unit,
    least,
    aim,
    better: aim > least ? 'higher' : 'lower',
    references,
    control: { what: limited, value: read(control, CONTROL_LIMIT) },
  })
  return [
    row('working at once', '', [1000, 10_000], ({ atOnce }) => atOnce, [
      { what: 'HTCondor (literature)', value: 10_000 },
    ]),
    row('slots busy', '%', [90, 95], ({ busy }) => busy),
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
