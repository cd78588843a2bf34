import { readdirSync, readFileSync } from 'node:fs'

/** The unit of CPU time in `/proc/PID/stat`: 10 ms on every Linux that Node supports. */
const TICK_MS = 10

/** User and system CPU time, in milliseconds. */
export interface CpuTime {
  readonly own: number
  /** CPU time of all descendant processes, including those that have exited. */
  readonly descendants: number
}

interface ProcessStat extends CpuTime {
  readonly pid: number
  readonly parent: number
}

/** Returns the CPU time that a process has used so far. */
export function readProcessCpuTime(pid: number): CpuTime {
  const all = readdirSync('/proc').flatMap((name) =>
    /^\d+$/.test(name) ? (readStat(Number(name)) ?? []) : [],
  )
  const children = Map.groupBy(all, ({ parent }) => parent)
  const livingDescendants = (parent: number): number =>
    (children.get(parent) ?? []).reduce(
      (sum, child) => sum + child.own + child.descendants + livingDescendants(child.pid),
      0,
    )
  const root = all.find((process) => process.pid === pid)
  return { own: root?.own ?? 0, descendants: (root?.descendants ?? 0) + livingDescendants(pid) }
}

/** Formats the CPU time used between two readings, per task. */
export function formatCpuTimePerTask(before: CpuTime, after: CpuTime, tasks: number): string {
  const perTask = (part: keyof CpuTime) => ((after[part] - before[part]) / tasks).toFixed(2)
  return `${perTask('own')} ms, its child processes ${perTask('descendants')} ms`
}

/**
 * Reads `/proc/PID/stat`, or returns null if the process has exited. In that file, the CPU time of descendants includes only
 * children that have been reaped.
 */
function readStat(pid: number): ProcessStat | null {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8')
    // The command name is in parentheses and may contain any character.
    const fields = stat
      .slice(stat.lastIndexOf(')') + 2)
      .split(' ')
      .map(Number)
    const [, parent = 0, , , , , , , , , , user = 0, system = 0, childUser = 0, childSystem = 0] = fields
    return { pid, parent, own: (user + system) * TICK_MS, descendants: (childUser + childSystem) * TICK_MS }
  } catch {
    return null
  }
}

/** Reads a file of /proc; empty once the process has ended. */
export function readProcFile(path: string): string {
  try {
    return readFileSync(`/proc/${path}`, 'utf8')
  } catch {
    return ''
  }
}
