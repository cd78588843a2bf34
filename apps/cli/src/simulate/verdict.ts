import { type CampaignView, type ConfidenceView, mergeConfidenceReports } from '@askee/client'
import type { EngineName } from '@askee/requester'
import type { TaskResult } from '@askee/sandbox'
import type { FaultKind } from '@askee/simulator/faults'
import type { NodeTraffic } from '@askee/simulator/traffic'
import type { SimulationOptions } from './options.ts'

export interface EndedTask {
  readonly accepted: boolean
  readonly result: TaskResult | null
  readonly replicas: number
  /** Votes for the accepted result, by each node's self-reported engine. */
  readonly engines: Readonly<Partial<Record<EngineName, number>>>
}

/** A task's outcome, with the expected result that was computed locally. */
export interface TaskWithExpectedResult extends EndedTask {
  readonly reference: TaskResult
}

export interface WorkloadRun {
  readonly name: string
  readonly tasks: readonly TaskWithExpectedResult[]
  /** The expected answer; null for a user's module. */
  readonly expected: string | null
  readonly actual: string | null
  readonly campaigns: readonly CampaignView[]
  readonly seconds: number
}

export interface WorkloadVerdict extends Omit<WorkloadRun, 'tasks' | 'campaigns'> {
  readonly tasks: number
  readonly accepted: number
  readonly wrongAccepted: number
  readonly undecided: number
  /** Total fuel of all accepted tasks, as a decimal string. */
  readonly fuel: string
  readonly replicasPerTask: number
  /** Votes for the accepted results by engine. */
  readonly engines: Readonly<Record<EngineName, number>>
  /** Number of accepted results whose votes all came from one engine. */
  readonly singleEngine: number
  readonly results?: readonly ({ output: string; trap: string | null; fuel: string } | null)[]
}

interface Setting
  extends Pick<SimulationOptions, 'nodes' | 'faulty' | 'f' | 'seed' | 'engines' | 'assurance' | 'rounds'> {
  /** `native`, `portable`, or `mixed` when the workers differ. */
  readonly executor: string
  /** Number of honest nodes that the requester has quarantined or isolated by the end. */
  readonly honestQuarantined: number
  /** Each worker with its injected faults, listed once for each identity that it used. */
  readonly workers: readonly { readonly node: string; readonly faults: readonly FaultKind[] }[]
  readonly traffic: NodeTraffic
}

export interface SimulationReport extends Setting {
  readonly workloads: readonly WorkloadVerdict[]
  readonly replicasPerTask: number
  /** Average replicas per task in the last quarter of the tasks, by which time adaptive replication has learned whom to trust. */
  readonly replicasAtEnd: number
  /** The combined confidence statistics of all campaigns. Absent without a referee. */
  readonly confidence?: ConfidenceView
  readonly accused: readonly string[]
  readonly honestAccused: number
  readonly credit: Readonly<Record<string, string>>
  readonly tasksPerSecond: number
  readonly wallSeconds: number
}

export function isSameTaskResult(a: TaskResult, b: TaskResult): boolean {
  return a.trap === b.trap && a.fuel === b.fuel && Buffer.compare(a.output, b.output) === 0
}

export function evaluateWorkload(run: WorkloadRun): WorkloadVerdict {
  const accepted = run.tasks.filter((task) => task.accepted)
  const wrong = accepted.filter(({ result, reference }) => !result || !isSameTaskResult(result, reference))
  const votes = (name: EngineName) => accepted.reduce((sum, { engines }) => sum + (engines[name] ?? 0), 0)
  return {
    name: run.name,
    tasks: run.tasks.length,
    accepted: accepted.length,
    wrongAccepted: wrong.length,
    undecided: run.tasks.length - accepted.length,
    expected: run.expected,
    actual: run.actual,
    fuel: accepted.reduce((sum, task) => sum + (task.result?.fuel ?? 0n), 0n).toString(),
    replicasPerTask: perTask(run.tasks),
    engines: { wasmtime: votes('wasmtime'), v8: votes('v8') },
    singleEngine: accepted.filter(({ engines }) => Object.keys(engines).length < 2).length,
    seconds: round(run.seconds),
    ...(run.expected === null ? { results: run.tasks.map(resultText) } : {}),
  }
}

export function buildSimulationReport(
  setting: Setting,
  runs: readonly WorkloadRun[],
  wallSeconds: number,
): SimulationReport {
  const tasks = runs.flatMap((run) => run.tasks)
  const campaigns = runs.flatMap((run) => run.campaigns)
  const faulty = new Set(setting.workers.flatMap(({ node, faults }) => (faults.length > 0 ? [node] : [])))
  const accused = [...new Set(campaigns.flatMap((campaign) => campaign.accused.map((a) => a.node)))].sort()
  const credit = new Map<string, bigint>()
  for (const [node, fuel] of campaigns.flatMap((campaign) => Object.entries(campaign.credit)))
    credit.set(node, (credit.get(node) ?? 0n) + BigInt(fuel))
  const confidence = mergeConfidenceReports(campaigns.map((campaign) => campaign.confidence))
  return {
    ...setting,
    ...(confidence && { confidence }),
    workloads: runs.map(evaluateWorkload),
    replicasPerTask: perTask(tasks),
    replicasAtEnd: perTask(tasks.slice(Math.floor(0.75 * tasks.length))),
    accused,
    honestAccused: accused.filter((node) => !faulty.has(node)).length,
    credit: Object.fromEntries([...credit].sort().map(([node, fuel]) => [node, fuel.toString()])),
    tasksPerSecond: round(tasks.filter((t) => t.accepted).length / wallSeconds),
    wallSeconds: round(wallSeconds),
  }
}

/** Whether every task was decided correctly, by as many engines as required, and no honest node was accused. */
export function isSimulationCorrect(report: SimulationReport): boolean {
  return (
    report.honestAccused + report.honestQuarantined === 0 &&
    (report.engines === 'any' || report.workloads.every((w) => w.singleEngine === 0)) &&
    report.workloads.every(isWorkloadCorrect)
  )
}

export function isWorkloadCorrect({ wrongAccepted, actual, expected, undecided }: WorkloadVerdict): boolean {
  return wrongAccepted === 0 && undecided === 0 && actual === expected
}

function perTask(tasks: readonly TaskWithExpectedResult[]): number {
  return tasks.length === 0 ? 0 : round(tasks.reduce((sum, task) => sum + task.replicas, 0) / tasks.length)
}

function resultText({ result }: EndedTask) {
  if (result === null) return null
  return { output: Buffer.from(result.output).toString('hex'), trap: result.trap, fuel: `${result.fuel}` }
}

function round(value: number): number {
  return Number(value.toFixed(2))
}
