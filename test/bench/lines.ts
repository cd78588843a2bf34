import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import { benchmarkSize } from '@askee/core/testing'
import { isXvfbInstalled, openTestDisplay, type TestDisplay } from '@askee/idle/freezer/testing'
import { raiseNestedSandboxPriority } from '../../packages/sandbox/test/support/sandbox-priority.ts'
import { type Household, withHousehold } from '../fixtures/internet/lines/household.ts'
import {
  DIRECTIONS,
  type Direction,
  Line,
  type LineSettings,
  PROFILES,
} from '../fixtures/internet/lines/line.ts'
import {
  CONSENT_MBPS,
  MAX_BYTES_RATIO,
  MB,
  PATHS,
  type Project,
  withProject,
} from '../fixtures/internet/lines/project.ts'
import type { BenchmarkReport, BenchmarkResult, ProgressLogger, Table } from './measure.ts'

const SIZE = benchmarkSize(20 * MB, MB / 10)
/** At the consent's rate, this transfer outlasts the household's measurements. */
const LONG_SIZE = 60 * MB
const SAMPLE_SECONDS = benchmarkSize(10, 0.3)
/** Time for queues to fill or drain before a measurement. */
const SETTLING_MS = benchmarkSize(5000, 0)
const DEFAULT_RUNS = benchmarkSize(['cable/tcp', 'dsl/tcp'], ['cable/tcp'])
/** The lines on which the household is measured. Loss and stalls are random, and on fiber the consent leaves most of the line. */
const HOUSEHOLD_PROFILES = ['cable', 'dsl', 'far']

interface Row extends Omit<BenchmarkResult, 'id'> {
  /** Cells of the users' table, by the titles of their rows. */
  readonly cells: Readonly<Record<string, string>>
}

interface Trial {
  readonly project: Project
  readonly household: Household
  readonly direction: Direction
  readonly display: TestDisplay | undefined
}

/**
 * M-32: transfers over home lines beside plain TCP, and their effect on the household.
 * @param runs parts of names like `dsl/relay/up`, or `all`
 */
export async function measureLines(
  log: ProgressLogger,
  runs: readonly string[] = DEFAULT_RUNS,
): Promise<BenchmarkReport | null> {
  const skipReason = Line.skipReason()
  if (skipReason !== undefined) {
    log(`M-32: not measured: ${skipReason}`)
    return null
  }
  const cases = Object.entries<LineSettings>(PROFILES)
    .flatMap(([profile, line]) => PATHS.map((path) => ({ profile, line, path })))
    .flatMap((one) =>
      DIRECTIONS.map((direction) => ({ ...one, direction, name: `${one.profile}/${one.path}/${direction}` })),
    )
    .filter(({ name }) => runs.some((part) => part === 'all' || name.includes(part)))
  assert(cases.length > 0, `expected runs like dsl/relay/up, received ${runs}`)
  const display = isXvfbInstalled() ? await openTestDisplay() : undefined
  if (display === undefined) log('M-32: a present user is not measured: no Xvfb')
  const stopRaising = raiseNestedSandboxPriority()
  const results: BenchmarkResult[] = []
  const columns = new Map<string, Row['cells']>()
  try {
    for (const { name, profile, line, path, direction } of cases) {
      log(`M-32: ${name} …`)
      await withProject({ line, path, display: display?.name }, (project) =>
        withHousehold(project.agents.net, async (household) => {
          const trial = { project, household, direction, display }
          const rows = await measureTransfer(trial)
          if (HOUSEHOLD_PROFILES.includes(profile)) rows.push(...(await measureHousehold(trial)))
          results.push(
            ...rows.map(({ cells: _, ...row }) => ({
              ...row,
              id: 'M-32',
              what: `${name}: ${row.what}`,
              isInUserTable: true,
            })),
          )
          const title = `${direction === 'down' ? 'input' : 'result'} (${profile}, ${path})`
          columns.set(title, Object.assign({}, ...rows.map(({ cells }) => cells)))
        }),
      )
    }
    return { results, userTable: tabulate(columns) }
  } finally {
    stopRaising()
    display?.close()
  }
}

function tabulate(columns: ReadonlyMap<string, Row['cells']>): Table {
  const cases = [...columns.values()]
  const titles = [...new Set(cases.flatMap((cells) => Object.keys(cells)))]
  return [
    ['what', ...columns.keys()],
    ...titles.map((title) => [title, ...cases.map((cells) => cells[title] ?? '')]),
  ]
}

async function measureTransfer({ project, household, direction }: Trial): Promise<Row[]> {
  const job = await project.submit({ [direction]: SIZE })
  const start = performance.now()
  await job.finished()
  const askee = { seconds: (performance.now() - start) / 1000, bytes: job.bytes()[direction] }
  const overTcp = async (size: number): Promise<typeof askee> => {
    const bytes = project.line.startCounting()
    const seconds = Math.max(await household(direction, size), (8 * size) / MB / CONSENT_MBPS)
    await project.line.nextReport()
    return { seconds, bytes: bytes()[direction] }
  }
  const [plain, lost] = [await overTcp(SIZE), await overTcp(0.7 * SIZE)]
  const control = 'TCP that starts over at 70 %'
  return [
    {
      what: 'bytes ÷ size',
      cells: { [`traffic for ${SIZE / MB} MB of data`]: `${(askee.bytes / MB).toFixed(1)} MB` },
      value: askee.bytes / SIZE,
      unit: '×',
      least: MAX_BYTES_RATIO,
      aim: 1.1,
      better: 'lower',
      references: [{ what: 'plain TCP', value: plain.bytes / SIZE }],
      control: { what: control, value: (plain.bytes + lost.bytes) / SIZE },
    },
    {
      what: `time ÷ plain TCP within the consent's rate (${plain.seconds.toFixed(0)} s)`,
      cells: {
        'time with Askee': `${askee.seconds.toFixed(0)} s`,
        'time with plain TCP': `${plain.seconds.toFixed(0)} s`,
      },
      value: askee.seconds / plain.seconds,
      unit: '×',
      least: Number.POSITIVE_INFINITY,
      aim: 1.5,
      better: 'lower',
      references: [],
      control: { what: control, value: 1 + lost.seconds / plain.seconds },
    },
  ]
}

async function measureHousehold({ project, household, direction, display }: Trial): Promise<Row[]> {
  const sample = async (): Promise<{ ping: number; rate: number; load: number }> => {
    await sleep(SETTLING_MS)
    const [bytes, start] = [project.line.startCounting(), performance.now()]
    const ping = await household('ping', SAMPLE_SECONDS / 2)
    const load = (8 * bytes()[direction]) / 1000 / (performance.now() - start)
    return { ping, load, rate: await household('rate', SAMPLE_SECONDS) }
  }
  const { client } = project.volunteer()
  const alone = await sample()
  const job = await project.submit({ [direction]: LONG_SIZE })
  /** Waits for more of the transfer. After a sample, that shows that the transfer had not ended. */
  const flowing = async (): Promise<void> => {
    await sleep(SETTLING_MS)
    await job.moved(direction, job.bytes()[direction] + MB)
  }
  await flowing()
  const samples = new Map([['away', await sample()]])
  if (display !== undefined) {
    const mouse = setInterval(() => void display.touch(), 200)
    samples.set('present', await sample().finally(() => clearInterval(mouse)))
  }
  await flowing()
  await client.pause({ until: 'resumed' })
  samples.set('paused', await sample())
  await project.volunteer().kill()
  household(direction, Number.POSITIVE_INFINITY).catch(() => {})
  const plain = await sample()
  const control = 'beside plain TCP'
  return [...samples].flatMap(([state, { ping, rate, load }]): Row[] => [
    {
      what: `household's download, ${state}`,
      cells: {
        [`speed of the household's download, volunteer ${state}`]: `${Math.round((100 * rate) / alone.rate)} %`,
      },
      value: (100 * rate) / alone.rate,
      unit: '%',
      least: state === 'away' ? Number.NEGATIVE_INFINITY : 95,
      aim: state === 'away' ? 80 : 99,
      better: 'higher',
      references: [],
      control: { what: control, value: (100 * plain.rate) / alone.rate },
    },
    {
      what: `added ping, ${state} (Askee moves ${load.toFixed(2)} Mbit/s)`,
      cells: { [`added ping, volunteer ${state}`]: `${Math.round(ping - alone.ping)} ms` },
      value: ping - alone.ping,
      unit: 'ms',
      least: Number.POSITIVE_INFINITY,
      aim: 100,
      better: 'lower',
      references: [{ what: "LEDBAT's limit", value: 100 }],
      control: { what: control, value: plain.ping - alone.ping },
    },
  ])
}
