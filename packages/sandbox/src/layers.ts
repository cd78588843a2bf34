import type { EngineDescription } from './executor.ts'

/** The containment layers that protect the user's files from a compromised engine, on Linux, Windows and macOS. */
const ISOLATING_LAYERS = ['seccomp', 'landlock', 'app-container', 'sandbox']
/** Linux enforces `cpuPercent` by `cgroup-cpu` if it has a delegated cgroup, else by `duty-cycle`. Windows uses `cpu-rate`. */
const CPU_LIMIT_LAYERS = ['cgroup-cpu', 'duty-cycle', 'cpu-rate']

/** Returns the executor's active layers that protect the user's files. The portable executor has none. */
export function listIsolatingLayers({ report = [] }: Pick<EngineDescription, 'report'>): string[] {
  const enforced = report.filter(({ state }) => state === 'enforced').map(({ name }) => name)
  return enforced.filter((name) => ISOLATING_LAYERS.includes(name))
}

/** Whether the executor enforces `cpuPercent`, according to its start-up report. */
export function enforcesCpuLimit({ report = [] }: EngineDescription): boolean {
  return report.some(({ name, state }) => state === 'enforced' && CPU_LIMIT_LAYERS.includes(name))
}
