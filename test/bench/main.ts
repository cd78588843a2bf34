/**
 * `npm run bench -- [ID...]`: runs the benchmarks, or only the named ones, and prints one table (`--json`: one array). The exit
 * code is 1 if a result is unacceptable, or if a deliberately bad run is rated acceptable.
 * `--write` also puts the figures into the documentation.
 * With `ASKEE_CASES=smoke`, each benchmark runs at its smallest size, and only errors count.
 */
import { availableParallelism, loadavg } from 'node:os'
import { inspect, parseArgs } from 'node:util'
import { benchmarkSize, IS_SMOKE_RUN } from '@askee/core/testing'
import { measureCollusion } from './collusion.ts'
import {
  measureExitAfterAgentKill,
  measureFreezeLatency,
  measureFreezeOnInput,
  measureTaskStart,
} from './containment.ts'
import { measureCoordinatorThroughput, measureReplicasPerResult } from './coordination.ts'
import { measureCrowd } from './crowd.ts'
import { measureCrowdRecords, measureCrowdViews } from './crowd-views.ts'
import { measureEnvelopeCost, measureSessionVerification, measureTokenVerification } from './cryptography.ts'
import { measureDataFlow } from './data-flow.ts'
import { measureDesktopApp, measureDesktopStart } from './desktop.ts'
import { measureDishonesty } from './dishonesty.ts'
import { describeSetup, formatMarkdownTable, writeFigures } from './documentation.ts'
import { measureFirstSimulation } from './first-minute.ts'
import { measureFragmentStorage } from './fragments.ts'
import { measureIdleTraffic } from './idle-traffic.ts'
import { measureIntegers } from './integers.ts'
import { measureInterruptions } from './interruptions.ts'
import { measureLargeCheckpoint, measureLargeInput, measureLargeResult } from './large-data.ts'
import { measureLargeInputs } from './large-inputs.ts'
import { measureLinearAlgebra } from './linear-algebra.ts'
import { measureLines } from './lines.ts'
import {
  type BenchmarkReport,
  type BenchmarkResult,
  benchmarkVerdict,
  formatBenchmarkTable,
  hasBenchmarkPassed,
  type ProgressLogger,
} from './measure.ts'
import { measureSlowdownVersusNative } from './native-ratio.ts'
import { measureOwnMachines } from './own-machines.ts'
import { measureDashboard } from './page.ts'
import { measureInstrumentationOverhead } from './pass-overhead.ts'
import { measurePeers } from './peers.ts'
import { measureInterleavedVerification, measureRelationshipCache } from './personality.ts'
import { measurePythonTasks } from './python.ts'
import { measureRealJobs } from './real-jobs.ts'
import { measureSharedCrowd } from './shared-crowd.ts'
import { measureSimulator } from './simulator.ts'
import { measureAuditLog, measureDatabaseEncryption } from './storage.ts'
import { measureThirdPartyPrograms } from './third-party.ts'
import { measureTransfers } from './transfers.ts'
import { measureBehaviorTrackingMemory, measureFaultDetection, measureTrustStateMemory } from './trust.ts'
import { measureUnevenJob } from './uneven-job.ts'
import { measureVolunteerThroughput } from './volunteer.ts'
import { measureYield } from './yield.ts'

type Results = BenchmarkReport | BenchmarkResult | readonly BenchmarkResult[] | null
type Benchmark = (log: ProgressLogger) => Results | Promise<Results>

const {
  values,
  positionals: selected,
  tokens,
} = parseArgs({
  options: {
    json: { type: 'boolean' },
    write: { type: 'boolean' },
    // Ids to leave out, separated by commas.
    skip: { type: 'string', default: '' },
    // M-11 and M-22: size of the mesh.
    nodes: { type: 'string', default: benchmarkSize('200', '20') },
    // M-17 and CMP-10: size of the campaign.
    tasks: { type: 'string', default: benchmarkSize('10000', '4') },
    // M-19, M-23 and M-33: runs of each program. M-19: size of the inputs, and a comma-separated subset of the programs.
    rounds: { type: 'string', default: benchmarkSize('3', '1') },
    scale: { type: 'string', default: benchmarkSize('1', '0.01') },
    programs: { type: 'string' },
    // M-20: native CPU time of the task.
    minutes: { type: 'string', default: '3' },
    // M-34: the measured time. The core fragment is sent every 30 minutes.
    'idle-minutes': { type: 'string', default: benchmarkSize('30', '0.05') },
    // M-21: size of the data.
    megabytes: { type: 'string', default: benchmarkSize('200', '1') },
    // M-24: size of the crowd. M-24, M-31 and M-32: a comma-separated subset of the runs.
    volunteers: { type: 'string', default: benchmarkSize('1000', '4') },
    runs: { type: 'string' },
  },
  allowPositionals: true,
  tokens: true,
})
const nodes = positiveNumber('nodes')
const tasks = positiveNumber('tasks')
const rounds = positiveNumber('rounds')
const minutes = positiveNumber('minutes')
const runs = values.runs?.split(',') ?? benchmarkSize(undefined, ['direct'])
const programs = values.programs?.split(',') ?? []
const measurePython: Benchmark = (log) => measurePythonTasks(log, rounds)

/**
 * The benchmarks by measure id, in running order. A benchmark that is listed under two ids runs once.
 * `M-24` selects `M-24/crowd`.
 */
const BENCHMARKS: Readonly<Record<string, readonly Benchmark[]>> = {
  'M-1': [measureCoordinatorThroughput],
  'M-3': [measureSlowdownVersusNative],
  'M-4': [measureInstrumentationOverhead],
  'M-5': [measureTaskStart],
  'M-6': [measureFreezeOnInput, measureFreezeLatency, measureExitAfterAgentKill],
  'M-8': [measureSessionVerification],
  'M-2': [measureReplicasPerResult],
  'M-9': [measureFaultDetection],
  'M-11': [(log) => measureFragmentStorage(log, nodes)],
  'M-10': [measureTrustStateMemory, measureBehaviorTrackingMemory],
  'PER-4': [measureRelationshipCache],
  'BEH-4': [measureInterleavedVerification],
  'M-12': [measureSimulator],
  'M-13': [measureDesktopApp],
  'DSK-1': [measureDesktopStart],
  'M-14': [measureFirstSimulation],
  'M-16': [measureDashboard],
  'M-17': [(log) => measureVolunteerThroughput(log, tasks)],
  'M-19': [(log) => measureThirdPartyPrograms(log, { rounds, scale: positiveNumber('scale'), programs })],
  'M-20': [(log) => measureInterruptions(log, minutes)],
  'M-21': [(log) => measureTransfers(log, positiveNumber('megabytes'))],
  'M-22': [measureDishonesty, (log) => measureCollusion(log, nodes)],
  'M-23': [measurePython],
  'M-26': [measurePython],
  'M-24/crowd': [(log) => measureCrowd(log, positiveNumber('volunteers'), runs, { smoke: IS_SMOKE_RUN })],
  'M-25': [measureYield],
  'M-28': [measureOwnMachines],
  'M-30': [measureRealJobs, measureUnevenJob],
  'M-31': [(log) => measurePeers(log, values.runs?.split(','))],
  'M-32': [(log) => measureLines(log, values.runs?.split(','))],
  'M-33': [(log) => measureLinearAlgebra(log, rounds)],
  'M-34': [(log) => measureIdleTraffic(log, positiveNumber('idle-minutes'))],
  'WSM-13': [(log) => measureIntegers(log, rounds)],
  'NET-7': [measureSharedCrowd, measureCrowdViews, measureCrowdRecords],
  'NET-8': [measureLargeResult, measureLargeInput, measureLargeCheckpoint],
  'CMP-10': [(log) => measureLargeInputs(log, tasks)],
  'CMP-21': [measureDataFlow],
  'STO-1': [measureDatabaseEncryption],
  'MSG-1': [measureEnvelopeCost],
  'CON-2': [measureTokenVerification],
  'AUD-1': [measureAuditLog],
}

function positiveNumber(
  option: Exclude<keyof typeof values, 'json' | 'write' | 'skip' | 'programs' | 'runs'>,
): number {
  const value = Number(values[option])
  if (!(value > 0)) throw new Error(`expected a positive number for --${option}, received ${values[option]}`)
  return value
}

const log: ProgressLogger = (text) => void process.stderr.write(`${text}\n`)
const skipped = values.skip.split(',').filter(Boolean)
const ids = Object.keys(BENCHMARKS)
const isNamed = (id: string, name: string): boolean => id === name || id.startsWith(`${name}/`)
const unknown = [...selected, ...skipped].find((name) => !ids.some((id) => isNamed(id, name)))
if (unknown !== undefined) throw new Error(`expected any of ${ids.join(', ')}, received ${unknown}`)
if (values.write && IS_SMOKE_RUN) throw new Error('--write needs a real run, but ASKEE_CASES is smoke')
const load = loadavg()[0] ?? 0
if (load > availableParallelism())
  log(
    `The machine is busy (load ${load.toFixed(1)}): timings are unreliable, and tasks run at idle priority.`,
  )

const options = tokens.flatMap((token) =>
  token.kind === 'option' && token.value !== undefined ? [token.rawName, token.value] : [],
)
const setup = values.write ? describeSetup(options) : undefined
const finished = new Map<Benchmark, BenchmarkReport>()
const errors: string[] = []

async function runOnce(benchmark: Benchmark): Promise<BenchmarkReport> {
  const returned = finished.get(benchmark) ?? (await benchmark(log)) ?? []
  const report = 'results' in returned ? returned : { results: [returned].flat() }
  finished.set(benchmark, report)
  return report
}

function recordError(id: string, error: unknown): void {
  errors.push(`${id} failed: ${error}`)
  log(inspect(error))
}

for (const [id, benchmarks] of Object.entries(BENCHMARKS)) {
  const isIn = (names: readonly string[]): boolean => names.some((name) => isNamed(id, name))
  if ((selected.length > 0 && !isIn(selected)) || isIn(skipped)) continue
  const reports: BenchmarkReport[] = []
  for (const benchmark of benchmarks) {
    const started = performance.now()
    try {
      const report = await runOnce(benchmark)
      reports.push({ ...report, results: report.results.filter((result) => isNamed(id, result.id)) })
      if (report.userTable !== undefined) log(formatMarkdownTable(report.userTable))
      log(`${id}: done in ${((performance.now() - started) / 1000).toFixed(1)} s`)
    } catch (error) {
      recordError(id, error)
    }
  }
  if (setup === undefined || reports.length < benchmarks.length) continue
  try {
    writeFigures(id, reports, setup)
    log(`${id}: written to the documentation`)
  } catch (error) {
    recordError(id, error)
  }
}

const measures = [...finished.values()].flatMap(({ results }) => results)
const report = values.json
  ? JSON.stringify(measures.map((measure) => ({ ...measure, verdict: benchmarkVerdict(measure) })))
  : formatBenchmarkTable(measures)
process.stdout.write(`${report}\n`)
if (IS_SMOKE_RUN) log('This was a smoke run: its figures and verdicts mean nothing.')
for (const error of errors) log(error)
process.exit(errors.length === 0 && (IS_SMOKE_RUN || measures.every(hasBenchmarkPassed)) ? 0 : 1)
