import { readdirSync, readFileSync } from 'node:fs'
import type { Milliseconds, Timers } from '@askee/core'
import { openProcess } from '../control/open-process.ts'
import type { ProcessControl } from '../control/process-control.ts'
import type { TaskProcess } from '../messages.ts'
import { restorePriority } from '../restore-priority.ts'

interface Task extends TaskProcess {
  /** Suspends and resumes a runner process. Null for a warden, which is controlled with signals. */
  readonly control: ProcessControl | null
  isFrozen: boolean
}

/** The warden's freeze and thaw signals, which other processes ignore (native-sandbox/PROTOCOL.md). */
const WARDEN = { frozen: 'SIGURG', thawed: 'SIGWINCH' } as const
/** SIGURG's bit in a signal mask. */
const FREEZE_SIGNAL_BIT = 1n << 22n
/** Delay before retrying to thaw a warden. */
const THAW_RETRY_MS: Milliseconds = 10

/** Tracks the processes of all tasks. It can freeze all of them at once, or a single runner. */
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
    this.remove(process.pid)
    const control = process.kind === 'runner' ? openProcess(process.pid) : null
    const task = { ...process, control, isFrozen: false }
    this.#tasks.set(process.pid, task)
    if (this.#allFrozen) this.#signal(task)
  }

  remove(pid: number): void {
    this.#tasks.get(pid)?.control?.close()
    this.#tasks.delete(pid)
  }

  setFrozen(pid: number, isFrozen: boolean): void {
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
    for (const { pid, control } of this.#tasks.values()) {
      if (control?.sample()) restorePriority(pid)
      control?.kill()
    }
  }

  #signal(task: Task): void {
    const shouldFreeze = this.#allFrozen || task.isFrozen
    if (task.kind === 'runner') {
      if (shouldFreeze) task.control?.suspend()
      else task.control?.resume()
    } else if (shouldFreeze) {
      signalWarden(task.pid, WARDEN.frozen)
      stopChildren(task.pid)
    } else if (hasPendingFreeze(task.pid)) {
      this.#timers.after(THAW_RETRY_MS, () => {
        if (this.#tasks.get(task.pid) === task) this.#signal(task)
      })
    } else signalWarden(task.pid, WARDEN.thawed)
  }
}

/**
 * Whether the warden may not yet have handled a freeze signal. A thaw signal that is sent now could overtake the freeze signal,
 * which would leave the task frozen forever. A signal stops being pending before its handler runs, so the warden must also sleep.
 */
function hasPendingFreeze(warden: number): boolean {
  try {
    const status = readFileSync(`/proc/${warden}/status`, 'latin1')
    const waiting = /^ShdPnd:\s*(\w+)$/m.exec(status)?.[1]
    return /^State:\s*[RD]/m.test(status) || (BigInt(`0x${waiting ?? 0}`) & FREEZE_SIGNAL_BIT) !== 0n
  } catch {
    return false
  }
}

/**
 * Suspends a warden's children directly, without waiting for the warden to be scheduled. The warden has also received the
 * freeze signal, so it resumes its children when it is thawed.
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

function signalWarden(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal)
  } catch {
    // The warden has exited, or this is Windows, where the agent freezes it through its pipe.
  }
}
