import { readdirSync, readFileSync } from 'node:fs'

const WATCH = 'askee-freezer'
/** The bit for SIGSTOP in a signal mask. */
const STOP = 1n << 18n

/** Returns the fields of /proc/pid/stat that follow the process name, or none if the process has exited. */
function fieldsOf(pid: number | string): string[] {
  const line = read(`/proc/${pid}/stat`)
  return line === '' ? [] : line.slice(line.lastIndexOf(')') + 2).split(' ')
}

/** Whether the process exists and is not a zombie. */
export function isRunning(pid: number): boolean {
  const [state] = fieldsOf(pid)
  return state !== undefined && state !== 'Z' && state !== 'X'
}

/** Whether the process has been stopped by a signal. */
export function isStopped(pid: number): boolean {
  return fieldsOf(pid)[0] === 'T'
}

/**
 * Whether the process is stopped, or will stop before it executes another instruction. That is so if one of its threads has
 * stopped, or if a SIGSTOP is pending.
 */
export function isStoppedOrStopping(pid: number): boolean {
  const status = read(`/proc/${pid}/status`)
  const pending = BigInt(`0x${/^ShdPnd:\s*(\w+)$/m.exec(status)?.[1] ?? 0}`)
  if ((pending & STOP) !== 0n) return true
  return readdirSync(`/proc/${pid}/task`).some((thread) => fieldsOf(`${pid}/task/${thread}`)[0] === 'T')
}

function read(path: string): string {
  try {
    return readFileSync(path, 'latin1')
  } catch {
    return ''
  }
}

/** Maps each pid to its children in one scan of /proc. A separate scan for each parent takes about 100 ms. */
function childrenByParent(): ReadonlyMap<number, readonly number[]> {
  const children = new Map<number, number[]>()
  for (const name of readdirSync('/proc')) {
    const parent = /^\d+$/.test(name) ? Number(fieldsOf(name)[1]) : Number.NaN
    if (Number.isNaN(parent)) continue
    children.set(parent, [...(children.get(parent) ?? []), Number(name)])
  }
  return children
}

/** Returns the pids of all descendants. */
export function listDescendants(parent: number, children = childrenByParent()): number[] {
  return (children.get(parent) ?? []).flatMap((pid) => [pid, ...listDescendants(pid, children)])
}

/** Returns the warden of that runner below `root` which has used the most CPU time. */
export function findBusiestWarden(root: number): number | undefined {
  const [runner] = listDescendants(root)
    .filter((pid) => isRunning(pid) && read(`/proc/${pid}/comm`).trim() === 'askee-runner')
    .sort((a, b) => Number(readMainThreadCpuTime(b)) - Number(readMainThreadCpuTime(a)))
  return runner === undefined ? undefined : Number(fieldsOf(runner)[1])
}

/** Returns those descendants of `parent` that have no children, such as runners. Omits the freezer's watcher process. */
export function listLeafDescendants(parent: number): number[] {
  const children = childrenByParent()
  return listDescendants(parent, children).filter(
    (pid) => !children.has(pid) && !read(`/proc/${pid}/comm`).startsWith(WATCH),
  )
}

/** CPU time of the main thread in nanoseconds, or null if the kernel does not report it. */
export function readMainThreadCpuTime(pid: number): bigint | null {
  try {
    return BigInt(readFileSync(`/proc/${pid}/schedstat`, 'latin1').split(' ')[0] ?? '')
  } catch {
    return null
  }
}

/** Waits until all of the processes have exited, and returns the milliseconds since `start`. Returns at most `giveUp`. */
export async function measureTimeUntilAllExit(
  pids: readonly number[],
  start: number,
  giveUp: number,
): Promise<number> {
  while (pids.some(isRunning)) {
    if (performance.now() - start > giveUp) return giveUp
    await new Promise((resolve) => setTimeout(resolve, 1))
  }
  return performance.now() - start
}
