import { AskeeError } from '@askee/core'

/** The measurements of one revocation during a task. Times are in milliseconds. */
export interface RevocationRound {
  readonly worker: string
  /** Time from the revoke command until the last process ended, as the agent measured it. */
  readonly killMs: number
  /** Time from the revoke command until every node refuses the consent token, as the scenario measured it by polling. */
  readonly meshMs: number
  /** Time from the revoke command until the last block was erased. */
  readonly eraseMs: number
  /** Number of block and compiled code files on the worker's disk, before and after the revocation. */
  readonly filesBefore: number
  readonly filesAfter: number
  /** Number of files in the worker's directory that contain part of the task's input. */
  readonly traces: number
  /** Number of the task's busy processes before and after the revocation; null if the system cannot list them. */
  readonly processesBefore: number | null
  readonly processesAfter: number | null
  /** Number of nodes that accepted the token before the revocation. */
  readonly acceptedBefore: number
  /** Whether the revocation appears in the consent history, with proof that the audit log recorded it. */
  readonly isRecorded: boolean
}

export interface Quantiles {
  readonly p50: number
  readonly p99: number
  readonly max: number
}

export interface RevocationReport {
  readonly scenario: 'revoke'
  readonly nodes: number
  readonly rounds: number
  readonly executor: string
  /** The one-minute load average, or 0 if unknown. Under high load, idle-priority processes take longer to exit. */
  readonly load: number
  readonly killMs: Quantiles
  readonly meshMs: Quantiles
  readonly eraseMs: Quantiles
  /** The most that any revocation left behind: data files, files that contain part of the input, and busy processes. */
  readonly leftFiles: number
  readonly leftTraces: number
  readonly leftProcesses: number | null
  readonly recorded: number
  /** The number of leases that the requester gave up and reassigned, for each reason. */
  readonly lostLeases: Readonly<Record<string, number>>
  readonly accused: number
  /** The lowest counts just before a revocation. Counts above zero show that the checks can detect what they search for. */
  readonly control: {
    readonly files: number
    readonly processes: number | null
    readonly nodesAccepting: number
  }
  readonly limits: { readonly killMs: number; readonly meshMs: number }
  readonly passed: boolean
  readonly wallSeconds: number
}

/** The time limits that requirement CON-5 sets for killing a task and for informing all nodes. */
const LIMITS = { killMs: 100, meshMs: 30_000 }

/** Evaluates all rounds. The run passes only if each check found something before the revocation, which shows that it works. */
export function judgeRevocations(
  setting: { nodes: number; executor: string; load: number; wallSeconds: number },
  rounds: readonly RevocationRound[],
  seen: { lostLeases: Readonly<Record<string, number>>; accused: number },
): RevocationReport {
  const maxOf = (of: (round: RevocationRound) => number): number => Math.max(...rounds.map(of))
  const minOf = (of: (round: RevocationRound) => number): number => Math.min(...rounds.map(of))
  const hasProcesses = rounds.every(({ processesBefore }) => processesBefore !== null)
  const report = {
    scenario: 'revoke' as const,
    nodes: setting.nodes,
    rounds: rounds.length,
    executor: setting.executor,
    load: setting.load,
    killMs: quantiles(rounds.map(({ killMs }) => killMs)),
    meshMs: quantiles(rounds.map(({ meshMs }) => meshMs)),
    eraseMs: quantiles(rounds.map(({ eraseMs }) => eraseMs)),
    leftFiles: maxOf(({ filesAfter }) => filesAfter),
    leftTraces: maxOf(({ traces }) => traces),
    leftProcesses: hasProcesses ? maxOf(({ processesAfter }) => processesAfter ?? 0) : null,
    recorded: rounds.filter(({ isRecorded }) => isRecorded).length,
    ...seen,
    control: {
      files: minOf(({ filesBefore }) => filesBefore),
      processes: hasProcesses ? minOf(({ processesBefore }) => processesBefore ?? 0) : null,
      nodesAccepting: minOf(({ acceptedBefore }) => acceptedBefore),
    },
    limits: LIMITS,
    wallSeconds: round1(setting.wallSeconds),
  }
  return { ...report, passed: listFailures(report).length === 0 }
}

/** Each condition that the revocations did not meet, as a sentence. */
export function listFailures(report: Omit<RevocationReport, 'passed'>): string[] {
  const { control, killMs, meshMs, limits, nodes } = report
  const conditions: readonly (readonly [isMet: boolean, failure: string])[] = [
    [
      control.files > 0 && control.processes !== 0 && control.nodesAccepting === nodes + 1,
      'Files, processes or a valid token were missing before a revocation, so that round proves nothing.',
    ],
    [report.leftFiles === 0 && report.leftTraces === 0, 'Files of a revoked consent were left.'],
    [(report.leftProcesses ?? 0) === 0, 'A task went on computing.'],
    [
      killMs.p99 < limits.killMs,
      `Killing the work took ${killMs.p99} ms; the limit is ${limits.killMs} ms. All ${nodes + 1} agents share this computer: if they overload it, use fewer --nodes.`,
    ],
    [meshMs.max < limits.meshMs, `A computer accepted a revoked token for ${meshMs.max} ms.`],
    [report.recorded === report.rounds, 'A revocation is missing from the history.'],
    [report.accused === 0, 'A volunteer was accused.'],
  ]
  return conditions.flatMap(([isMet, failure]) => (isMet ? [] : [failure]))
}

/** Creates the error for an interrupted simulation. It summarizes the finished rounds, but gives no verdict. */
export function createInterruptedError(rounds: readonly RevocationRound[], asked: number): AskeeError {
  const kill = quantiles(rounds.map(({ killMs }) => killMs))
  const mesh = quantiles(rounds.map(({ meshMs }) => meshMs))
  const seen =
    rounds.length === 0
      ? ''
      : ` In these: killed after ${kill.p50} ms (median), ${kill.max} ms at most; refused by every computer after ${mesh.max} ms at most; files left: ${Math.max(...rounds.map(({ filesAfter }) => filesAfter))}.`
  return new AskeeError(
    'simulate/interrupted',
    `interrupted after ${rounds.length} of ${asked} revocations, so there is no verdict.${seen} Fewer: --rounds N`,
  )
}

/** Nearest-rank quantiles: the 99th percentile of 50 values is the largest. */
export function quantiles(values: readonly number[]): Quantiles {
  const sorted = values.toSorted((a, b) => a - b)
  const at = (share: number): number =>
    round1(sorted[Math.max(0, Math.ceil(share * sorted.length) - 1)] ?? Number.NaN)
  return { p50: at(0.5), p99: at(0.99), max: at(1) }
}

function round1(value: number): number {
  return Number(value.toFixed(1))
}
