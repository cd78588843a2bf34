import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'

/** Interval between two samples of CPU use. */
const WINDOW_MS = 60
/** Timeout of a probe. It is generous, because a busy machine may not schedule a task for a while. */
const TIMEOUT_MS = 5_000

function listFiles(directory: string): string[] {
  return readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name))
}

/** Files of blocks and compiled code below an agent's directory. */
export function listDataFiles(directory: string): string[] {
  const folders = ['blocks', 'compiled']
    .map((name) => join(directory, name))
    .filter((path) => existsSync(path))
  return folders.flatMap(listFiles).filter((path) => basename(path) !== 'key-check')
}

/** Files anywhere below a directory that contain these bytes. */
export function findFilesContaining(directory: string, part: Buffer): string[] {
  return listFiles(directory).filter((path) => {
    try {
      return readFileSync(path).includes(part)
    } catch {
      // The file was deleted during the scan.
      return false
    }
  })
}

/** The ids of the descendants of `root` that are using CPU time, or null on a system without /proc. */
export async function listBusyProcesses(root: number): Promise<number[] | null> {
  if (!existsSync('/proc/self/stat')) return null
  const deadline = performance.now() + TIMEOUT_MS
  for (;;) {
    const before = usageBelow(root)
    await sleep(WINDOW_MS)
    const busy = [...usageBelow(root)].filter(([pid, used]) => used > (before.get(pid) ?? used))
    if (busy.length > 0 || performance.now() > deadline) return busy.map(([pid]) => pid)
  }
}

/**
 * Counts the processes that keep using CPU time. An endless task never becomes idle, whereas a newly started runner soon does. To
 * tell them apart, this function samples for up to a few seconds.
 */
export async function countBusyProcesses(pids: readonly number[]): Promise<number> {
  const deadline = performance.now() + TIMEOUT_MS
  const ticks = (): Map<number, number> =>
    new Map(pids.flatMap((pid) => (stateOf(pid) === null ? [] : [[pid, stateOf(pid)?.used ?? 0]])))
  for (;;) {
    const before = ticks()
    if (before.size === 0) return 0
    await sleep(3 * WINDOW_MS)
    const busy = [...ticks()].filter(([pid, used]) => used > (before.get(pid) ?? used))
    if (busy.length === 0 || performance.now() > deadline) return busy.length
  }
}

/** CPU ticks used by each descendant of `root`. */
function usageBelow(root: number): Map<number, number> {
  const all = new Map<number, { parent: number; used: number }>()
  for (const name of readdirSync('/proc')) {
    const pid = Number(name)
    const found = Number.isInteger(pid) ? stateOf(pid) : null
    if (found !== null) all.set(pid, found)
  }
  const isBelow = (pid: number): boolean => {
    for (let at = all.get(pid)?.parent; at !== undefined && at > 1; at = all.get(at)?.parent) {
      if (at === root) return true
    }
    return false
  }
  return new Map([...all].filter(([pid]) => isBelow(pid)).map(([pid, { used }]) => [pid, used]))
}

function stateOf(pid: number): { parent: number; used: number } | null {
  try {
    const text = readFileSync(`/proc/${pid}/stat`, 'utf8')
    // The process name in parentheses may contain anything, so parse from the last one.
    const fields = text.slice(text.lastIndexOf(')') + 2).split(' ')
    return { parent: Number(fields[1]), used: Number(fields[11]) + Number(fields[12]) }
  } catch {
    return null
  }
}
