import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { orUndefined, systemClock } from '@askee/core'
import { SECOND } from '@askee/core/units'

export interface ProcessInfo {
  /** Distinguishes the process from any other that has had its id. Undefined where the system does not report it. */
  readonly identity?: string
  readonly isSuspended: boolean
  /** The id of its process group. */
  readonly group?: number
  /** Its effective user. */
  readonly uid?: number
}

/** The last result of `ps`. Callers poll, and starting a program for each poll would be slow. */
let cached: { pid: number; at: number; info: ProcessInfo | undefined } | undefined

/** Returns what the operating system reports about a process, or undefined if the process has ended. */
export function inspectProcess(pid: number): ProcessInfo | undefined {
  try {
    process.kill(pid, 0)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EPERM') return undefined
  }
  if (process.platform === 'win32') return { isSuspended: false }
  if (process.platform === 'linux') return readProcFile(pid)
  const at = systemClock.monotonic()
  // An agent checks its own record every few seconds, and what `ps` reports about it does not change.
  const maxAge = pid === process.pid && cached?.info?.identity ? Number.POSITIVE_INFINITY : SECOND
  if (cached?.pid !== pid || at - cached.at > maxAge) cached = { pid, at, info: runPs(pid) }
  return cached.info
}

function readProcFile(pid: number): ProcessInfo | undefined {
  const stat = orUndefined(() => readFileSync(`/proc/${pid}/stat`, 'utf8'))
  if (stat === undefined) return { isSuspended: false }
  // The fields follow the program's name, which may contain spaces and parentheses (proc_pid_stat(5)).
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
  const boot = orUndefined(() => readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim())
  const status = orUndefined(() => readFileSync(`/proc/${pid}/status`, 'utf8'))
  const uid = /^Uid:\s+\d+\s+(\d+)/m.exec(status ?? '')?.[1]
  return toProcessInfo(fields[0], fields[2], uid, `${boot} ${fields[19]}`)
}

function runPs(pid: number): ProcessInfo | undefined {
  const args = ['-o', 'stat=', '-o', 'pgid=', '-o', 'uid=', '-o', 'lstart=', '-p', String(pid)]
  const env = { TZ: 'UTC', LC_ALL: 'C' }
  const line = orUndefined(() => execFileSync('/bin/ps', args, { encoding: 'utf8', env, stdio: 'pipe' }))
  if (line === undefined) return { isSuspended: false }
  const [state, group, uid, ...started] = line.trim().split(/\s+/)
  return toProcessInfo(state, group, uid, started.join(' '))
}

function toProcessInfo(
  state: string | undefined,
  group: string | undefined,
  uid: string | undefined,
  identity: string,
): ProcessInfo | undefined {
  if (state?.[0] === 'Z') return undefined
  return { identity, isSuspended: state?.[0] === 'T', group: Number(group), uid: Number(uid) }
}
