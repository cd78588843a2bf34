/**
 * `npm run bench -- [ID...]`: runs the benchmarks, or only the named ones, and prints one table (`--json`: one array).
 * The exit code is 1 if a result misses its minimum, or if a deliberately bad control reaches it.
 */
import { availableParallelism, loadavg } from 'node:os'
import { parseArgs } from 'node:util'
import { collusionMeasures } from './collusion.ts'
import { deathMeasures, freezeMeasures, inputMeasures, startMeasures } from './containment.ts'
import { coordinationMeasure, replicationMeasure } from './coordination.ts'
import { envelopeMeasure, sessionMeasures, tokenMeasure } from './cryptography.ts'
import { desktopMeasures } from './desktop.ts'
import { firstMinuteMeasures } from './first-minute.ts'
import { fragmentMeasures } from './fragments.ts'
import { interruptionMeasures } from './interruptions.ts'
import { largeInputMeasures } from './large-inputs.ts'
import { formatMeasures, isPassed, type Log, type Measure, verdict } from './measure.ts'
import { measureNativeRatio } from './native-ratio.ts'
import { pageMeasures } from './page.ts'
import { passMeasure } from './pass-overhead.ts'
import { groupingMeasure, relationshipCacheMeasure } from './personality.ts'
import { pythonMeasures } from './python.ts'
import { simulatorMeasures } from './simulator.ts'
import { auditLogMeasure, encryptionMeasure } from './storage.ts'
import { thirdPartyMeasures } from './third-party.ts'
import { transferMeasures } from './transfers.ts'
import { behaviorMemoryMeasure, detectionMeasures, trustMemoryMeasure } from './trust.ts'
import { volunteerMeasures } from './volunteer.ts'

type Results = Measure | readonly Measure[] | null
type Benchmark = (log: Log) => Results | Promise<Results>

const { values, positionals: selected } = parseArgs({
  options: {
    json: { type: 'boolean' },
    // M-11 and M-22: size of the mesh.
    nodes: { type: 'string', default: '200' },
    // M-17 and CMP-10: size of the campaign.
    tasks: { type: 'string', default: '10000' },
    // M-19 and M-23: runs of each program. M-19: size of the inputs, and a comma-separated subset of the programs.
    rounds: { type: 'string', default: '3' },
    scale: { type: 'string', default: '4' },
    programs: { type: 'string' },
    // M-20: native CPU time of the task.
    minutes: { type: 'string', default: '3' },
    // M-21: size of the data.
    megabytes: { type: 'string', default: '200' },
  },
  allowPositionals: true,
})
const nodes = positiveNumber('nodes')
const tasks = positiveNumber('tasks')
const rounds = positiveNumber('rounds')
const minutes = positiveNumber('minutes')
const programs = values.programs?.split(',') ?? []

/** The benchmarks by measure id, in running order. A benchmark that is listed under two ids runs once. */
const BENCHMARKS: Readonly<Record<string, readonly Benchmark[]>> = {
  'M-1': [coordinationMeasure],
  'M-3': [measureNativeRatio],
  'M-4': [passMeasure],
  'M-5': [startMeasures],
  'M-6': [inputMeasures, freezeMeasures, deathMeasures],
  'M-8': [sessionMeasures],
  'M-2': [replicationMeasure],
  'M-9': [detectionMeasures],
  'M-11': [(log) => fragmentMeasures(log, nodes)],
  'M-10': [trustMemoryMeasure, behaviorMemoryMeasure],
  'PER-4': [relationshipCacheMeasure],
  'BEH-4': [groupingMeasure],
  'M-12': [simulatorMeasures],
  'M-13': [desktopMeasures],
  'DSK-1': [desktopMeasures],
  'M-14': [firstMinuteMeasures],
  'M-16': [pageMeasures],
  'M-17': [(log) => volunteerMeasures(log, tasks)],
  'M-19': [(log) => thirdPartyMeasures(log, { rounds, scale: positiveNumber('scale'), programs })],
  'M-20': [(log) => interruptionMeasures(log, minutes)],
  'M-21': [(log) => transferMeasures(log, positiveNumber('megabytes'))],
  'M-22': [(log) => collusionMeasures(log, nodes)],
  'M-23': [(log) => pythonMeasures(log, rounds)],
  'CMP-10': [(log) => largeInputMeasures(log, tasks)],
  'STO-1': [encryptionMeasure],
  'MSG-1': [envelopeMeasure],
  'CON-2': [tokenMeasure],
  'AUD-1': [auditLogMeasure],
}

function positiveNumber(option: 'nodes' | 'tasks' | 'rounds' | 'scale' | 'minutes' | 'megabytes'): number {
  const value = Number(values[option])
  if (!(value > 0)) throw new Error(`expected a positive number for --${option}, received ${values[option]}`)
  return value
}

const log: Log = (text) => void process.stderr.write(`${text}\n`)
const unknown = selected.find((id) => !(id in BENCHMARKS))
if (unknown !== undefined)
  throw new Error(`expected any of ${Object.keys(BENCHMARKS).join(', ')}, received ${unknown}`)
const load = loadavg()[0] ?? 0
if (load > availableParallelism())
  log(
    `The machine is busy (load ${load.toFixed(1)}): timings are unreliable, and tasks run at idle priority.`,
  )

const benchmarks = Object.entries(BENCHMARKS).flatMap(([id, list]) =>
  selected.length === 0 || selected.includes(id) ? list : [],
)
const measures: Measure[] = []
for (const benchmark of new Set(benchmarks)) measures.push(...[(await benchmark(log)) ?? []].flat())

const report = values.json
  ? JSON.stringify(measures.map((measure) => ({ ...measure, verdict: verdict(measure) })))
  : formatMeasures(measures)
process.stdout.write(`${report}\n`)
process.exit(measures.every(isPassed) ? 0 : 1)
