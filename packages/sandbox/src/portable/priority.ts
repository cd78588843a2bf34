import { writeFileSync } from 'node:fs'
import { setPriority } from 'node:os'
import type { Milliseconds, Timers } from '@askee/core'

/** Retry delay. Linux allows unprivileged users one change of a process session's priority every 100 ms, system-wide. */
const RETRY_DELAY: Milliseconds = 110
const ATTEMPTS = 50

/**
 * Lowers the priority of a process and of its Unix session. The process must have a session of its own.
 * The session matters because Linux with sched_autogroup first divides CPU time between sessions, and applies a process's
 * niceness only within its session.
 *
 * @param niceness 1 to 19
 */
export function lowerPriority(timers: Timers, pid: number, niceness: number): void {
  try {
    // Threads that are created later inherit it; a runner creates them all after its exec.
    setPriority(pid, niceness)
  } catch {
    // The process has exited, or the system has no priorities. Neither should fail the task.
  }
  if (process.platform === 'linux') beNiceSession(timers, pid, niceness, ATTEMPTS)
}

function beNiceSession(timers: Timers, pid: number, niceness: number, attempts: number): void {
  try {
    writeFileSync(`/proc/${pid}/autogroup`, String(niceness))
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EAGAIN' && attempts > 0)
      timers.after(RETRY_DELAY, () => beNiceSession(timers, pid, niceness, attempts - 1))
  }
}
