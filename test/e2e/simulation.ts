import { expect } from 'vitest'
import { askee } from './askee.ts'

/** The fields of the report of `askee simulate --json` that the tests read. */
export interface SimulationReportJson {
  nodes: number
  faulty: number
  f: number
  executor: string
  engines: string
  workloads: {
    name: string
    tasks: number
    accepted: number
    wrongAccepted: number
    undecided: number
    expected: string | null
    actual: string | null
    fuel: string
    engines: { wasmtime: number; v8: number }
    replicasPerTask: number
    singleEngine: number
    results?: ({ output: string; trap: string | null; fuel: string } | null)[]
  }[]
  replicasPerTask: number
  accused: string[]
  workers: { node: string; faults: string[] }[]
  honestAccused: number
  tasksPerSecond: number
  wallSeconds: number
}

/** Runs `askee simulate` and returns its report. */
export async function runSimulateCommand(
  ...args: string[]
): Promise<{ code: number | null; report: SimulationReportJson; stderr: string }> {
  const { code, stdout, stderr } = await askee(['simulate', '--json', ...args])
  expect(stdout.trim().split('\n'), stderr).toHaveLength(1)
  const report = JSON.parse(stdout)
  expect(report, `${stdout}\n${stderr}`).toHaveProperty('workloads')
  return { code, report, stderr }
}

/** Timeout that only a hung simulation reaches, even on a busy machine. */
export const SIMULATION_TIMEOUT_MS = 600_000
/** Options of `askee simulate` that select two quick workloads of different types. */
export const QUICK_WORKLOAD_ARGS = ['--workload', 'primes', '--workload', 'word-histogram']

/** Asserts that every task was accepted, every answer is correct, and no honest node was accused. */
export function expectCorrectReport(report: SimulationReportJson): void {
  for (const w of report.workloads) {
    expect(w).toMatchObject({ accepted: w.tasks, wrongAccepted: 0, undecided: 0, actual: w.expected })
    expect(w.tasks).toBeGreaterThan(0)
  }
  expect(report.honestAccused).toBe(0)
}
