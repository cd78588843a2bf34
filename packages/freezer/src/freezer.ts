import { type ChildProcess, spawn } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import {
  errorText,
  type Logger,
  type Milliseconds,
  type Startable,
  type Timers,
  type Timestamp,
} from '@askee/core'
import type { InputSourceStatus, TaskHandle, TaskProcess, WatcherCommand, WatcherEvent } from './messages.ts'

interface RegisteredTask {
  readonly process: TaskProcess
  /** Whether this task was frozen individually, through its `TaskHandle`. This is independent of whether all tasks are frozen. */
  isFrozen: boolean
}

export interface FreezerComponents {
  readonly timers: Timers
  readonly logger: Logger
}

export interface FreezerInit {
  /** How long the watcher process stays alive after the last task ends. Default: 30 s. */
  readonly idle?: Milliseconds
}

/** Freezes all tasks on user input, and thaws them on request. */
export interface Freezer extends Startable {
  /** Registers a task's process. It is frozen immediately if all tasks are frozen. */
  hold(process: TaskProcess): TaskHandle
  /** Sets whether user input freezes tasks. Default: true. */
  heed(input: boolean): void
  /** Freezes all tasks, including those registered later. */
  freeze(): void
  /** Thaws all tasks, unless there is new user input that has not yet been reported to the `onInput` listeners. */
  thaw(): void
  /** Subscribes to user input. The listener is called at most once per second, after tasks have been frozen. */
  onInput(listener: (at: Timestamp) => void): () => void
  /**
   * Subscribes to reports of wake-up latency, which is how late the system wakes a sleeping process. A report arrives every
   * five seconds while tasks run.
   */
  onLate(listener: (late: Milliseconds) => void): () => void
  /** Returns the status of each input source, or null while the watcher process is not running. */
  sights(): readonly InputSourceStatus[] | null
}

const PROGRAM = fileURLToPath(new URL('../../../apps/cli/bin/freezer.js', import.meta.url))
/** Node flags for the watcher process, which needs only a small heap. */
const FLAGS = ['--max-semi-space-size=1', '--max-old-space-size=32', '--no-warnings']
const IDLE: Milliseconds = 30_000
/** Delay before restarting a watcher process that died. */
const RESTART_DELAY_MS: Milliseconds = 1000
/** Environment variables that the watcher needs to connect to the user's display. */
const DISPLAY_VARIABLES = [
  'DISPLAY',
  'WAYLAND_DISPLAY',
  'XAUTHORITY',
  'XDG_RUNTIME_DIR',
  'DBUS_SESSION_BUS_ADDRESS',
  'HOME',
]
/** Size of the watcher process's libuv thread pool. Each pending read of an input device blocks one thread. */
const THREADS = '64'

/** Creates a freezer. Its watcher process runs only while there are tasks, so it costs an idle agent nothing. */
export function createFreezer(components: FreezerComponents, init: FreezerInit = {}): Freezer {
  return new ProcessFreezer(components, init.idle ?? IDLE)
}

class ProcessFreezer implements Freezer {
  readonly #components: FreezerComponents
  readonly #idle: Milliseconds
  readonly #tasks = new Map<number, RegisteredTask>()
  readonly #listeners = new Set<(at: Timestamp) => void>()
  readonly #lateListeners = new Set<(late: Milliseconds) => void>()
  #process: ChildProcess | null = null
  #statuses: readonly InputSourceStatus[] | null = null
  #freezesOnInput = true
  #allFrozen = false
  #seen: Timestamp = 0
  #cancelTimer = (): void => {}

  constructor(components: FreezerComponents, idle: Milliseconds) {
    this.#components = components
    this.#idle = idle
  }

  async start(): Promise<void> {}

  async stop(): Promise<void> {
    this.#cancelTimer()
    this.#tasks.clear()
    this.#end()
  }

  hold(process: TaskProcess): TaskHandle {
    const task: RegisteredTask = { process, isFrozen: false }
    this.#cancelTimer()
    this.#tasks.set(process.pid, task)
    if (this.#process === null) this.#spawn()
    else this.#send({ type: 'hold', process })
    return {
      freeze: () => this.#setFrozen(task, true),
      thaw: () => this.#setFrozen(task, false),
      release: () => this.#release(task),
    }
  }

  heed(input: boolean): void {
    this.#freezesOnInput = input
    this.#send({ type: 'heed', input })
  }

  freeze(): void {
    this.#allFrozen = true
    this.#send({ type: 'stand' })
  }

  thaw(): void {
    this.#allFrozen = false
    this.#send({ type: 'go-on', seen: this.#seen })
  }

  onInput(listener: (at: Timestamp) => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  onLate(listener: (late: Milliseconds) => void): () => void {
    this.#lateListeners.add(listener)
    return () => this.#lateListeners.delete(listener)
  }

  sights(): readonly InputSourceStatus[] | null {
    return this.#statuses
  }

  #setFrozen(task: RegisteredTask, isFrozen: boolean): void {
    task.isFrozen = isFrozen
    this.#send({ type: isFrozen ? 'freeze' : 'thaw', pid: task.process.pid })
  }

  #release(task: RegisteredTask): void {
    const { pid } = task.process
    if (this.#tasks.get(pid) !== task) return
    this.#tasks.delete(pid)
    this.#send({ type: 'release', pid })
    if (this.#tasks.size > 0) return
    this.#cancelTimer()
    this.#cancelTimer = this.#components.timers.after(this.#idle, () => this.#end())
  }

  #spawn(): void {
    const child = spawn(process.execPath, [...FLAGS, PROGRAM], {
      env: {
        UV_THREADPOOL_SIZE: THREADS,
        ...Object.fromEntries(
          DISPLAY_VARIABLES.flatMap((name) => (process.env[name] ? [[name, process.env[name]]] : [])),
        ),
      },
      cwd: '/',
      // A separate session has its own scheduling group, so load in the agent's session cannot delay freezing.
      detached: process.platform !== 'win32',
      // On Windows, a process that inherits a stream shares the console, or opens one if the agent has none.
      stdio: ['ignore', 'ignore', process.platform === 'win32' ? 'ignore' : 'inherit', 'ipc'],
      windowsHide: true,
    })
    const gone = (why: string): void => {
      if (this.#process !== child) return
      this.#process = null
      this.#statuses = null
      this.#components.logger.warn({ why }, 'input is not being watched: the watcher process ended')
      this.#cancelTimer()
      this.#cancelTimer = this.#components.timers.after(RESTART_DELAY_MS, () => {
        if (this.#tasks.size > 0 && this.#process === null) this.#spawn()
      })
    }
    child.once('error', (error) => gone(errorText(error)))
    child.once('exit', (code, signal) => gone(`exit ${code ?? signal}`))
    child.on('message', (event) => this.#onEvent(event as WatcherEvent))
    this.#process = child
    this.#send({ type: 'heed', input: this.#freezesOnInput })
    if (this.#allFrozen) this.#send({ type: 'stand' })
    for (const { process, isFrozen } of this.#tasks.values()) {
      this.#send({ type: 'hold', process })
      // A task is still suspended if it was thawed while no watcher ran.
      this.#send({ type: isFrozen ? 'freeze' : 'thaw', pid: process.pid })
    }
  }

  #end(): void {
    const child = this.#process
    this.#process = null
    this.#statuses = null
    if (child?.connected) child.disconnect()
  }

  #send(command: WatcherCommand): void {
    if (this.#process?.connected) this.#process.send(command, () => undefined)
  }

  #onEvent(event: WatcherEvent): void {
    if (event.type === 'sights') {
      this.#statuses = event.sights
      return
    }
    if (event.type === 'late') {
      for (const listener of this.#lateListeners) listener(event.late)
      return
    }
    this.#seen = event.at
    for (const listener of this.#listeners) listener(event.at)
  }
}
