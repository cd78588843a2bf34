import { readdirSync, readFileSync } from 'node:fs'
import type { ProcessTable } from './posix.ts'

/** The length of a clock tick in /proc. Linux fixes USER_HZ at 100 ticks per second on every architecture that Node runs on. */
const MILLISECONDS_PER_TICK = 10
/** Matches the states in /proc of a thread that cannot run: stopped, traced, zombie and dead. */
const NOT_RUNNING = /^[TtZX]$/

/** Reads process information from /proc. On a system without /proc, every value is reported as unknown. */
export const linuxProcessTable: ProcessTable = {
  startTime: (pid) => statFields(`/proc/${pid}`)?.[19] ?? null,
  sample(pid) {
    const fields = statFields(`/proc/${pid}`)
    const status = orNull(() => readFileSync(`/proc/${pid}/status`, 'latin1'))
    if (fields === null || status === null) return null
    return {
      cpuTime: (Number(fields[11]) + Number(fields[12])) * MILLISECONDS_PER_TICK,
      residentBytes: bytesOf(status, 'VmRSS'),
      peakBytes: bytesOf(status, 'VmHWM'),
    }
  },
  isRunning: (pid) =>
    (orNull(() => readdirSync(`/proc/${pid}/task`)) ?? []).some(
      (thread) => !NOT_RUNNING.test(statFields(`/proc/${pid}/task/${thread}`)?.[0] ?? 'X'),
    ),
}

/** Returns the fields of a /proc stat file that follow the process name, which may contain spaces and parentheses. */
function statFields(folder: string): string[] | null {
  const line = orNull(() => readFileSync(`${folder}/stat`, 'latin1'))
  return line?.slice(line.lastIndexOf(')') + 2).split(' ') ?? null
}

function bytesOf(status: string, field: string): number {
  return Number(new RegExp(`^${field}:\\s+(\\d+) kB`, 'm').exec(status)?.[1] ?? 0) * 1024
}

function orNull<T>(read: () => T): T | null {
  try {
    return read()
  } catch {
    return null
  }
}
