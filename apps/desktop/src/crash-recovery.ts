import { systemClock } from '@askee/core'
import { spawnDetached } from './spawn-detached.ts'

/** The option with which the watchdog passes the number of consecutive crashes to the restarted app. */
const CRASHES_OPTION = '--crashes='
const MAX_RESTARTS = 3
/** A crash after this much uptime counts as the first again. */
const STABLE_MS = 3_600_000

export interface WatchdogInit {
  /** The command line that restarts the app. */
  readonly command: readonly string[]
  /** The number of consecutive crashes before this run. */
  readonly crashes: number
  readonly startedAt: number
}

/** Starts the process that restarts this one after a crash. Returns a function that ends it. */
export function startWatchdog(
  node: string,
  script: string,
  init: Omit<WatchdogInit, 'startedAt'>,
): () => void {
  const args = ['--disable-sigusr1', script, JSON.stringify({ ...init, startedAt: systemClock.now() })]
  // A shell waits in a fraction of Node's memory. Windows has none that could start Node without a console window.
  const child =
    process.platform === 'win32'
      ? spawnDetached(node, args, { stdin: 'pipe' })
      : spawnDetached('/bin/sh', ['-c', 'read -r _; exec "$0" "$@"', node, ...args], { stdin: 'pipe' })
  child.on('error', ({ message }) => process.stderr.write(`Askee cannot restart after a crash: ${message}\n`))
  return () => void (child.pid !== undefined && child.kill('SIGKILL'))
}

/** The number of consecutive crashes after another one; undefined if the app has been restarted too often. */
export function nextCrashCount(crashes: number, uptimeMs: number): number | undefined {
  if (uptimeMs >= STABLE_MS) return 1
  return crashes < MAX_RESTARTS ? crashes + 1 : undefined
}

export function formatCrashCount(crashes: number): string {
  return `${CRASHES_OPTION}${crashes}`
}

/** Separates the crash count from the app's other arguments. */
export function extractCrashCount(all: readonly string[]): { crashes: number; args: readonly string[] } {
  const option = all.find((argument) => argument.startsWith(CRASHES_OPTION))
  return {
    crashes: Number(option?.slice(CRASHES_OPTION.length) ?? 0),
    args: all.filter((argument) => argument !== option),
  }
}
