/** Helpers that inspect processes through `/proc`. */
import { spawn } from 'node:child_process'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { setPriority } from 'node:os'

export const sleep = (milliseconds: number): Promise<void> =>
  new Promise((resolve) => setTimeout(resolve, milliseconds))

/** Returns a process's state letter and parent, or null if it does not exist. */
function statOf(pid: number): { state: string; parent: number } | null {
  try {
    const line = readFileSync(`/proc/${pid}/stat`, 'latin1')
    const [state, parent] = line.slice(line.lastIndexOf(')') + 2).split(' ')
    return { state: state!, parent: Number(parent) }
  } catch {
    return null
  }
}

/** Whether the process exists and is not a zombie. */
export function isAlive(pid: number): boolean {
  const state = statOf(pid)?.state
  return state !== undefined && state !== 'Z' && state !== 'X'
}

export function parentOf(pid: number): number | null {
  return statOf(pid)?.parent ?? null
}

/** Returns all descendants of a process. */
export function listDescendantPids(pid: number): number[] {
  const parents = new Map<number, number[]>()
  for (const name of readdirSync('/proc')) {
    const child = Number(name)
    if (!Number.isInteger(child)) continue
    const parent = statOf(child)?.parent
    if (parent !== undefined) parents.set(parent, [...(parents.get(parent) ?? []), child])
  }
  const found: number[] = []
  const queue = [pid]
  for (let next = queue.pop(); next !== undefined; next = queue.pop()) {
    const children = parents.get(next) ?? []
    found.push(...children)
    queue.push(...children)
  }
  return found
}

/** Returns the milliseconds until none of the processes is alive, or null after `timeout`. */
export async function measureTimeUntilExit(pids: readonly number[], timeout: number): Promise<number | null> {
  const start = performance.now()
  while (pids.some(isAlive)) {
    if (performance.now() - start > timeout) return null
    await sleep(0.5)
  }
  return performance.now() - start
}

export function median(values: readonly number[]): number {
  return quantile(values, 0.5)
}

/** Returns a quantile of the values. `share` ranges from 0 (the minimum) to 1 (the maximum). */
export function quantile(values: readonly number[], share: number): number {
  const sorted = [...values].sort((a, b) => a - b)
  return sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * share))] ?? Number.NaN
}

function childrenOf(pid: number): number[] {
  try {
    return readFileSync(`/proc/${pid}/task/${pid}/children`, 'latin1').split(' ').filter(Boolean).map(Number)
  } catch {
    return []
  }
}

/**
 * How many times to try raising each child's priority. One try is not enough: the warden may lower the priority again, and the
 * kernel accepts a change of autogroup priority only every 100 ms.
 */
const PRIORITY_ATTEMPTS = 3

/**
 * Keeps raising the priority of a warden's children, as far as this user may. At idle priority they would hardly advance on a
 * busy machine. Returns a function that stops the raising.
 */
export function raiseChildPriorities(pid: number): () => void {
  const left = new Map<number, number>()
  const poll = () => {
    for (const child of childrenOf(pid)) {
      const times = left.get(child) ?? PRIORITY_ATTEMPTS
      left.set(child, times - 1)
      if (times > 0) raisePriority(child)
    }
  }
  poll()
  const timer = setInterval(poll, 120)
  return () => clearInterval(timer)
}

function raisePriority(pid: number): void {
  spawn('chrt', ['--other', '--pid', '0', String(pid)], { stdio: 'ignore' }).on('error', () => undefined)
  for (const attempt of [() => setPriority(pid, 0), () => writeFileSync(`/proc/${pid}/autogroup`, '0')]) {
    try {
      attempt()
    } catch {
      // An unprivileged user may not do this. The test then takes longer.
    }
  }
}
