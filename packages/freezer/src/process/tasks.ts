import { readdirSync, readFileSync } from 'node:fs'
import type { Milliseconds, Timers } from '@askee/core'
import type { TaskProcess } from '../messages.ts'
import { restorePriority } from '../restore-priority.ts'

interface Task extends TaskProcess {
  /** The process's start time, which detects pid reuse. Null if the system does not report it. */
  readonly startTime: string | null
  isFrozen: boolean
}

/** The warden's freeze and thaw signals, which other processes ignore (native-sandbox/PROTOCOL.md). */
const WARDEN = { frozen: 'SIGURG', thawed: 'SIGWINCH' } as const
/** SIGURG's bit in a signal mask. */
const FREEZE_SIGNAL_BIT = 1n << 22n
/** Delay before retrying to thaw a warden. */
const THAW_RETRY_MS: Milliseconds = 10
const RUNNER = { frozen: 'SIGSTOP', thawed: 'SIGCONT' } as const

/** Tracks task processes and freezes them all together, or runners individually. */
export class TaskProcesses {
  readonly #timers: Timers
  readonly #tasks = new Map<number, Task>()
  #allFrozen = false

  constructor(timers: Timers) {
    this.#timers = timers
  }

  get frozen(): boolean {
    return this.#allFrozen
  }

  /** Registers a process, and freezes it if all tasks are frozen. */
  add(process: TaskProcess): void {
    const task = { ...process, startTime: startTimeOf(process.pid), isFrozen: false }
    this.#tasks.set(process.pid, task)
    if (this.#allFrozen) this.#signal(task)
  }

  remove(pid: number): void {
    this.#tasks.delete(pid)
  }

  hold(pid: number, isFrozen: boolean): void {
    const task = this.#tasks.get(pid)
    if (task === undefined) return
    task.isFrozen = isFrozen
    this.#signal(task)
  }

  setAllFrozen(frozen: boolean): void {
    this.#allFrozen = frozen
    for (const task of this.#tasks.values()) this.#signal(task)
  }

  /** Kills all runners after the agent has exited. A warden kills its own children. */
  killRunners(): void {
    for (const task of this.#tasks.values()) {
      if (task.kind !== 'runner') continue
      send(task, 'SIGKILL')
      if (startTimeOf(task.pid) === task.startTime) restorePriority(task.pid)
    }
  }

  #signal(task: Task): void {
    const signals = task.kind === 'warden' ? WARDEN : RUNNER
    const shouldFreeze = this.#allFrozen || task.isFrozen
    if (!shouldFreeze && task.kind === 'warden' && hasPendingFreeze(task.pid)) {
      this.#timers.after(THAW_RETRY_MS, () => {
        if (this.#tasks.get(task.pid) === task) this.#signal(task)
      })
      return
    }
    send(task, shouldFreeze ? signals.frozen : signals.thawed)
    if (shouldFreeze && task.kind === 'warden') stopChildren(task.pid)
  }
}

/**
 * Whether a freeze signal is still pending. Pending signals are unordered, so a thaw sent now could leave the task
 * frozen forever.
 */
function hasPendingFreeze(warden: number): boolean {
  try {
    const waiting = /^ShdPnd:\s*(\w+)$/m.exec(readFileSync(`/proc/${warden}/status`, 'latin1'))?.[1]
    return (BigInt(`0x${waiting ?? 0}`) & FREEZE_SIGNAL_BIT) !== 0n
  } catch {
    return false
  }
}

/**
 * Stops a warden's children directly, without waiting for the warden to be scheduled. The warden was signaled too, and
 * resumes them on thaw.
 */
function stopChildren(warden: number): void {
  try {
    for (const thread of readdirSync(`/proc/${warden}/task`))
      for (const child of readFileSync(`/proc/${warden}/task/${thread}/children`, 'latin1').split(' ')) {
        // Skip the reaper, which cleans up if the warden is killed. It has the warden's name until it renames itself.
        const isWork =
          child !== '' && !/^askee-(reaper|warden)/.test(readFileSync(`/proc/${child}/comm`, 'latin1'))
        if (isWork) process.kill(Number(child), 'SIGSTOP')
      }
  } catch {
    // Either the warden freezes them or they have exited.
  }
}

function send({ pid, kind, startTime }: Task, signal: NodeJS.Signals): void {
  try {
    if (kind === 'warden' || startTimeOf(pid) === startTime) process.kill(pid, signal)
  } catch {
    // The process has exited, and the agent will release it.
  }
}

/** Returns the process's start time: field 22 of /proc/pid/stat. Field 2 may contain spaces. */
function startTimeOf(pid: number): string | null {
  try {
    const line = readFileSync(`/proc/${pid}/stat`, 'latin1')
    return line.slice(line.lastIndexOf(')') + 2).split(' ')[19] ?? null
  } catch {
    return null
  }
}
