import { type ChildProcess, spawn } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import {
  errorText,
  ListenerSet,
  type Logger,
  type Milliseconds,
  type Startable,
  type Timers,
  type Timestamp,
} from '@askee/core'
import {
  type InputSourceStatus,
  SCRIPTED_INPUT_FLAG,
  type TaskHandle,
  type TaskProcess,
  type WatcherCommand,
  type WatcherEvent,
} from './messages.ts'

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
  /** Path of a script that runs `process/main.ts`, such as a bundle that starts faster. Default: that file. */
  readonly program?: string | undefined
  /** A simulation's source of user input. It replaces this machine's keyboard and mouse. */
  readonly scriptedInput?: { onInput(listener: (at: Timestamp) => void): void } | undefined
}

/** Freezes all tasks on user input, and thaws them on request. */
export interface Freezer extends Startable {
  /** Registers a task's process. It is frozen immediately if all tasks are frozen. */
  hold(process: TaskProcess): TaskHandle
  /** Watches for input as if a task had just ended. Call it repeatedly during other work that must yield to the user. */
  watch(): void
  /** Sets whether user input freezes tasks. Default: true. */
  heed(input: boolean): void
  /** Freezes all tasks, including those registered later. */
  freeze(): void
  /** Thaws all tasks, unless there is new user input that has not yet been reported to the `onInput` listeners. */
  thaw(): void
  /** Subscribes to user input. The listener is called at most once per second, after tasks have been frozen. */
  onInput(listener: (at: Timestamp) => void): () => void
  /** Subscribes to reports of how late the system wakes a sleeping process. One arrives every five seconds while tasks run. */
  onLate(listener: (late: Milliseconds) => void): () => void
  /** Returns the status of each input source, or null while the watcher process is not running. */
  sights(): readonly InputSourceStatus[] | null
}

const PROGRAM = fileURLToPath(new URL('./process/main.ts', import.meta.url))
/** Node flags for the watcher process, which needs only a small heap. */
const FLAGS = ['--max-semi-space-size=1', '--max-old-space-size=32', '--no-warnings', '--disable-sigusr1']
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

/** Creates a freezer. Its watcher process runs only while there is work, so it costs an idle agent nothing. */
export function createFreezer({ timers, logger }: FreezerComponents, init: FreezerInit = {}): Freezer {
  const tasks = new Map<number, RegisteredTask>()
  const inputListeners = new ListenerSet<[at: Timestamp]>()
  const lateListeners = new ListenerSet<[late: Milliseconds]>()
  let watcher: ChildProcess | null = null
  let statuses: readonly InputSourceStatus[] | null = null
  let freezesOnInput = true
  let allFrozen = false
  let seen: Timestamp = 0
  let cancelTimer = (): void => {}

  function send(command: WatcherCommand): void {
    if (watcher?.connected) watcher.send(command, () => undefined)
  }

  function setFrozen(task: RegisteredTask, isFrozen: boolean): void {
    task.isFrozen = isFrozen
    send({ type: isFrozen ? 'freeze' : 'thaw', pid: task.process.pid })
  }

  function release(task: RegisteredTask): void {
    const { pid } = task.process
    if (tasks.get(pid) !== task) return
    tasks.delete(pid)
    send({ type: 'release', pid })
    if (tasks.size === 0) endWatcherWhenIdle()
  }

  function endWatcherWhenIdle(): void {
    cancelTimer()
    cancelTimer = timers.after(init.idle ?? IDLE, endWatcher)
  }

  function startWatcher(): void {
    const child = spawnWatcher(init.program ?? PROGRAM, init.scriptedInput ? [SCRIPTED_INPUT_FLAG] : [])
    const gone = (why: string): void => {
      if (watcher !== child) return
      watcher = null
      statuses = null
      logger.warn({ why }, 'input is not being watched: the watcher process ended')
      cancelTimer()
      cancelTimer = timers.after(RESTART_DELAY_MS, () => {
        if (tasks.size > 0 && watcher === null) startWatcher()
      })
    }
    child.once('error', (error) => gone(errorText(error)))
    child.once('exit', (code, signal) => gone(`exit ${code ?? signal}`))
    child.on('message', (event) => onEvent(event as WatcherEvent))
    watcher = child
    send({ type: 'heed', input: freezesOnInput })
    if (allFrozen) send({ type: 'stand' })
    for (const task of tasks.values()) {
      send({ type: 'hold', process: task.process })
      // A task is still suspended if it was thawed while no watcher ran.
      setFrozen(task, task.isFrozen)
    }
  }

  function endWatcher(): void {
    const child = watcher
    watcher = null
    statuses = null
    if (child?.connected) child.disconnect()
  }

  function onEvent(event: WatcherEvent): void {
    if (event.type === 'sights') statuses = event.sights
    else if (event.type === 'late') lateListeners.emit(event.late)
    else {
      seen = event.at
      inputListeners.emit(event.at)
    }
  }

  init.scriptedInput?.onInput((at) => send({ type: 'input', at }))
  return {
    async start() {},
    async stop() {
      cancelTimer()
      tasks.clear()
      endWatcher()
    },
    hold(process) {
      const task: RegisteredTask = { process, isFrozen: false }
      cancelTimer()
      tasks.set(process.pid, task)
      if (watcher === null) startWatcher()
      else send({ type: 'hold', process })
      return {
        freeze: () => setFrozen(task, true),
        thaw: () => setFrozen(task, false),
        release: () => release(task),
      }
    },
    watch() {
      if (tasks.size > 0) return
      if (watcher === null) startWatcher()
      endWatcherWhenIdle()
    },
    heed(input) {
      freezesOnInput = input
      send({ type: 'heed', input })
    },
    freeze() {
      allFrozen = true
      send({ type: 'stand' })
    },
    thaw() {
      allFrozen = false
      send({ type: 'go-on', seen })
    },
    onInput: inputListeners.add,
    onLate: lateListeners.add,
    sights: () => statuses,
  }
}

function spawnWatcher(program: string, args: readonly string[]): ChildProcess {
  const display = DISPLAY_VARIABLES.flatMap((name) => (process.env[name] ? [[name, process.env[name]]] : []))
  return spawn(process.execPath, [...FLAGS, program, ...args], {
    env: { UV_THREADPOOL_SIZE: THREADS, ...Object.fromEntries(display) },
    cwd: '/',
    // A separate session has its own scheduling group, so load in the agent's session cannot delay freezing.
    detached: process.platform !== 'win32',
    // On Windows, a process that inherits a stream shares the console, or opens one if the agent has none.
    stdio: ['ignore', 'ignore', process.platform === 'win32' ? 'ignore' : 'inherit', 'ipc'],
    windowsHide: true,
  })
}
