import type { EngineDescription } from './executor.ts'

/**
 * The layers that enforce `cpuPercent`. Linux uses `cgroup-cpu` if it has a delegated cgroup, and `duty-cycle` otherwise. Windows
 * uses `cpu-rate`.
 */
const CPU_LIMIT_LAYERS: ReadonlySet<string> = new Set(['cgroup-cpu', 'duty-cycle', 'cpu-rate'])

/** Whether the executor enforces `cpuPercent`, according to its start-up report. */
export function enforcesCpuLimit({ report = [] }: EngineDescription): boolean {
  return report.some(({ name, state }) => state === 'enforced' && CPU_LIMIT_LAYERS.has(name))
}
