import { readdirSync, readFileSync } from 'node:fs'

/** The unit of CPU time in `/proc/PID/stat`: 10 ms on every Linux that Node supports. */
const TICK_MS = 10
const SAMPLING_PERIOD_MS = 250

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
  const all = readAllStats()
  const children = Map.groupBy(all, ({ parent }) => parent)
  const livingDescendants = (parent: number): number =>
    (children.get(parent) ?? []).reduce(
      (sum, child) => sum + child.own + child.descendants + livingDescendants(child.pid),
      0,
    )
  const root = all.find((process) => process.pid === pid)
  return { own: root?.own ?? 0, descendants: (root?.descendants ?? 0) + livingDescendants(pid) }
}

/**
 * Measures the CPU time of some process trees, and of this process's children that end meanwhile. It samples the trees,
 * because the time of a sandbox that is killed is never added to its parent's.
 */
export class CpuTimeMeter {
  readonly #roots: readonly number[]
  /** The own time of each process that was ever seen in a tree, by root. */
  readonly #seen = new Map<number, Map<number, number>>()
  readonly #timer = setInterval(() => this.#sample(), SAMPLING_PERIOD_MS)
  readonly #start: (readonly [number, number])[]

  constructor(roots: readonly number[]) {
    this.#roots = roots
    this.#start = this.#sample()
  }

  /** Milliseconds since the construction. */
  read(): number {
    const increases = this.#sample().map((now, root) => now.map((time, i) => time - this.#start[root]![i]!))
    return increases.reduce((sum, both) => sum + Math.max(...both), 0)
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer)
  }

  /** Returns two lower bounds for each tree: with the children that were reaped, and with those that were seen. */
  #sample(): (readonly [number, number])[] {
    const all = readAllStats()
    const children = Map.groupBy(all, ({ parent }) => parent)
    const treeOf = (one: ProcessStat): ProcessStat[] => [
      one,
      ...(children.get(one.pid) ?? []).flatMap(treeOf),
    ]
    const trees = this.#roots.map((root) => {
      const tree = all.filter(({ pid }) => pid === root).flatMap(treeOf)
      const seen = this.#seen.get(root) ?? new Map<number, number>()
      for (const { pid, own } of tree) this.#seen.set(root, seen.set(pid, own))
      const reaped = tree.reduce((sum, { own, descendants }) => sum + own + descendants, 0)
      return [reaped, seen.values().reduce((sum, own) => sum + own, 0)] as const
    })
    const commands = readStat(process.pid)?.descendants ?? 0
    return [...trees, [commands, commands]]
  }
}

function readAllStats(): ProcessStat[] {
  return readdirSync('/proc').flatMap((name) => (/^\d+$/.test(name) ? (readStat(Number(name)) ?? []) : []))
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

/** The peak resident memory of a process; 0 once it has ended. */
export function readPeakMb(pid: number): number {
  return Number(/^VmHWM:\s+(\d+)/m.exec(readProcFile(`${pid}/status`))?.[1] ?? 0) / 1000
}

export function listChildren(pid: number): number[] {
  return (readProcFile(`${pid}/task/${pid}/children`).match(/\d+/g) ?? []).map(Number)
}

/** Samples the peak memory of an agent's largest descendant. */
export function watchSandbox(agent: number): { stop(): void; peak(): number } {
  const descendants = (pid: number): number[] =>
    listChildren(pid).flatMap((child) => [child, ...descendants(child)])
  let peak = 0
  const timer = setInterval(() => {
    peak = Math.max(peak, ...descendants(agent).map(readPeakMb))
  }, 500)
  return { stop: () => clearInterval(timer), peak: () => peak }
}
