import { omitDetails } from '@askee/client'
import { shortNodeId } from '@askee/core/text'
import { explainTraps } from '@askee/jobs'
import { formatCount } from '../terminal/count.ts'
import { showsDetails } from '../terminal/details.ts'
import { formatOutputCell } from '../terminal/output-cell.ts'
import { formatTable, type TableColumn } from '../terminal/table.ts'
import { formatTrafficLine } from './traffic.ts'
import {
  isSimulationCorrect,
  isWorkloadCorrect,
  type SimulationReport,
  type WorkloadVerdict,
} from './verdict.ts'

const COLUMNS: readonly TableColumn[] = [
  { title: '', align: 'left' },
  { title: 'workload', align: 'left' },
  { title: 'accepted', align: 'right' },
  { title: 'answer', align: 'left' },
  { title: 'replicas', align: 'right' },
  { title: 'votes by engine', align: 'left' },
  { title: 'time', align: 'right' },
]
const NODE_COLUMNS: readonly TableColumn[] = [
  { title: 'computer', align: 'left' },
  { title: 'behavior', align: 'left' },
  { title: 'credit (fuel)', align: 'right' },
  { title: 'verdict', align: 'left' },
]
const DETAIL_COLUMNS = ['votes by engine', 'credit (fuel)', 'fuel']

/** Maximum widths of an answer and a name in the table, so that it fits 100 columns. `--json` prints the full text. */
const MAX_ANSWER = 26
const MAX_NAME = 18
/** Width of the output column for a user's module if no task trapped, in which case the trap column is omitted. */
const WIDE_OUTPUT = 70

const PROTECTION_HINT = 'askee doctor says what is missing here for more protection'
const EXECUTORS: Readonly<Record<string, string>> = {
  native: 'tasks ran on wasmtime, contained by the operating system',
  portable: `tasks ran on V8 in Node processes; ${PROTECTION_HINT}`,
  v8: 'tasks ran on V8, contained by the operating system',
  mixed: 'tasks did not run on the same engine on all computers',
}

export function formatReport(report: SimulationReport, isDetailed = showsDetails('stdout')): string {
  // The results of user modules are listed below the table, per input.
  const hasAnswers = report.workloads.some((w) => w.expected !== null)
  const rows = report.workloads.map((w) => [
    isWorkloadCorrect(w) ? '✓' : '✗',
    w.name.length > MAX_NAME ? `…${w.name.slice(1 - MAX_NAME)}` : w.name,
    `${w.accepted}/${w.tasks}`,
    ...(hasAnswers ? [shorten(w.actual ?? '—')] : []),
    w.replicasPerTask.toFixed(1),
    enginesCell(w),
    `${w.seconds.toFixed(1)} s`,
  ])
  const nodeRows = report.workers.map(({ node, faults }) => [
    shortNodeId(node),
    faults.length === 0 ? 'honest' : faults.join(', '),
    report.credit[node] ?? '0',
    report.accused.includes(node) ? 'proven wrong' : '',
  ])
  const tasks = report.workloads.reduce((sum, w) => sum + w.tasks, 0)
  const atEnd = report.assurance === 'adaptive' ? ` (${report.replicasAtEnd} in the last quarter)` : ''
  return [
    formatTailoredTable(
      hasAnswers ? COLUMNS : COLUMNS.filter(({ title }) => title !== 'answer'),
      rows,
      isDetailed,
    ),
    ...report.workloads.flatMap((w) => faultLines(w, report.engines)),
    '',
    ...report.workloads.flatMap((w) => resultLines(w, isDetailed)),
    `${formatCount(report.nodes, 'computer')}, ${report.faulty} faulty, seed ${report.seed}; ${decisionRule(report)}`,
    ...(isDetailed ? [EXECUTORS[report.executor] ?? `executor: ${report.executor}`] : []),
    ...(!isDetailed && report.executor === 'portable' ? [PROTECTION_HINT] : []),
    `${formatCount(tasks, 'task')}, ${report.replicasPerTask} replicas a task${atEnd}, ${report.tasksPerSecond} verified tasks/s, ${report.wallSeconds} s in all`,
    formatTrafficLine(report.traffic),
    ...(report.confidence
      ? [isDetailed ? report.confidence.summary : omitDetails(report.confidence.summary)]
      : []),
    '',
    formatTailoredTable(NODE_COLUMNS, nodeRows, isDetailed),
    ...(report.honestAccused > 0
      ? [`✗ ${formatCount(report.honestAccused, 'honest computer')} outvoted by more cheats than f allows`]
      : []),
    '',
    conclusion(report),
  ].join('\n')
}

function formatTailoredTable(columns: readonly TableColumn[], rows: string[][], isDetailed: boolean): string {
  const isShown = columns.map(({ title }) => isDetailed || !DETAIL_COLUMNS.includes(title))
  const select = <T>(cells: readonly T[]): T[] => cells.filter((_, i) => isShown[i])
  return formatTable(select(columns), rows.map(select))
}

/** Describes the rule by which the simulation's campaigns accept a result. */
function decisionRule({ f, engines, assurance }: SimulationReport): string {
  const answers = `${formatCount(f + 1, 'equal answer')}${engines === 'diverse' ? ' of two engines' : ''}`
  return `${answers} decide${f === 0 ? 's' : ''} a task (f = ${f})${assurance === 'adaptive' ? ', or one answer from a trusted computer' : ''}`
}

function conclusion(report: SimulationReport): string {
  if (!isSimulationCorrect(report)) return flaw(report)
  const results = report.workloads.flatMap((workload) => workload.results ?? [])
  const trapped = results.filter((result) => (result?.trap ?? null) !== null).length
  if (trapped === 0) return 'Every accepted result is right.'
  return `${trapped} of ${formatCount(results.length, 'task')} did not finish: the reason is above. The computers agree on that${trapped < results.length ? ', and every other result is right' : ''}.`
}

function flaw(report: SimulationReport): string {
  if (report.faulty > report.f)
    return 'NOT sound: see the rows marked ✗. This is expected with more faulty computers than f.'
  const decided = report.workloads.map((w) =>
    w.undecided > 0 ? { ...w, undecided: 0, actual: w.expected } : w,
  )
  if (!isSimulationCorrect({ ...report, workloads: decided })) return 'NOT sound: see the rows marked ✗.'
  return 'Every accepted result is right, but not all tasks were decided in time. Is this computer busy? Fewer agents need less: --nodes 4'
}

/** Formats a workload's problems as lines below the table, because they are rare and too long for a cell. */
function faultLines(workload: WorkloadVerdict, engines: SimulationReport['engines']): string[] {
  const { name, wrongAccepted, actual, expected, undecided, singleEngine } = workload
  return [
    undecided > 0 && `${formatCount(undecided, 'task')} undecided`,
    wrongAccepted > 0 && `${formatCount(wrongAccepted, 'wrong result')} accepted`,
    actual !== expected && actual !== null && `the answer is ${actual}, expected ${expected}`,
    engines === 'diverse' &&
      singleEngine > 0 &&
      `${formatCount(singleEngine, 'accepted result')} from only one engine`,
  ].flatMap((problem) => (problem ? `✗ ${name}: ${problem}` : []))
}

function enginesCell({ engines }: WorkloadVerdict): string {
  return Object.entries(engines)
    .filter(([, votes]) => votes > 0)
    .map(([engine, votes]) => `${engine} ${votes}`)
    .join(', ')
}

function shorten(text: string): string {
  return text.length > MAX_ANSWER ? `${text.slice(0, MAX_ANSWER - 1)}…` : text
}

/** The output and trap of a user module for each input. */
function resultLines({ results }: WorkloadVerdict, isDetailed: boolean): string[] {
  if (results === undefined) return []
  const traps = results.map((result) => (result === null ? 'undecided' : result.trap))
  const isClean = traps.every((trap) => trap === null)
  const columns: readonly TableColumn[] = [
    { title: 'input', align: 'right' },
    ...(isClean ? [] : [{ title: isDetailed ? 'trap' : 'failure', align: 'left' } as const]),
    { title: 'fuel', align: 'right' },
    { title: 'output', align: 'left' },
  ]
  const rows = results.map((result, i) => [
    String(i),
    ...(isClean ? [] : [traps[i] ?? '']),
    result?.fuel ?? '',
    formatOutputCell(Buffer.from(result?.output ?? '', 'hex'), isClean ? WIDE_OUTPUT : undefined),
  ])
  const meanings = explainTraps(traps)
  return [
    formatTailoredTable(columns, rows, isDetailed),
    ...(meanings.length === 0 ? [] : ['', ...meanings]),
    '',
  ]
}
