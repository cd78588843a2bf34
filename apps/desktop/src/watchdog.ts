/**
 * Restarts the app after a crash. It runs in plain Node, and its input is a pipe that closes when the app's process ends.
 * An app that quits kills its watchdog first.
 */
import { systemClock } from '@askee/core'
import { formatCrashCount, nextCrashCount, type WatchdogInit } from './crash-recovery.ts'
import { spawnDetached } from './spawn-detached.ts'

/** Windows ends the app at log-out without a quit event. The delay lets it end the watchdog too. */
const RESTART_DELAY_MS = 5000

const { command, crashes, startedAt }: WatchdogInit = JSON.parse(process.argv[2] ?? '')
const [file = '', ...args] = command

process.stdin.resume().once('close', () => {
  const count = nextCrashCount(crashes, systemClock.now() - startedAt)
  if (count === undefined) return
  // The start fails if the app was uninstalled.
  setTimeout(
    () => spawnDetached(file, [...args, formatCrashCount(count)]).once('error', () => undefined),
    RESTART_DELAY_MS,
  )
})
