import type { EngineDescription } from './executor.ts'

/** The layers that enforce `cpuPercent`: on Linux with a delegated cgroup, on Linux without one, and on Windows. */
const CPU_LIMIT_LAYERS: ReadonlySet<string> = new Set(['cgroup-cpu', 'duty-cycle', 'cpu-rate'])

/** Whether the executor enforces `cpuPercent`, according to its start-up report. */
export function enforcesCpuLimit({ report = [] }: EngineDescription): boolean {
  return report.some(({ name, state }) => state === 'enforced' && CPU_LIMIT_LAYERS.has(name))
}
