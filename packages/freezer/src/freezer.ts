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
import type { HeldProcess, InputSight, Order, TaskHold, Told } from './messages.ts'

interface Held {
  readonly process: HeldProcess
  /** By the agent's own hand. */
  isFrozen: boolean
}

export interface FreezerComponents {
  readonly timers: Timers
  readonly logger: Logger
}

export interface FreezerInit {
  /** How long the process stays when no task is left. Default 30 s. */
  readonly idle?: Milliseconds
}

/** Freezes all tasks at input, and thaws them when it is told to. */
export interface Freezer extends Startable {
  /** A task begins in this process. It is frozen at once when all others are. */
  hold(process: HeldProcess): TaskHold
  /** Whether input freezes tasks; at first it does. */
  heed(input: boolean): void
  /** Freezes all tasks, also those that come. */
  freeze(): void
  /** Thaws all tasks. Input that nobody here has heard of yet wins. */
  thaw(): void
  /** Told of input at most once a second. While it is heeded, tasks stand still by then. */
  onInput(listener: (at: Timestamp) => void): () => void
  /** Told every few seconds, while tasks are there, how late other programs wake up. */
  onLate(listener: (late: Milliseconds) => void): () => void
  /** What is watched, and what cannot be; null while no task is there. */
  sights(): readonly InputSight[] | null
}

const PROGRAM = fileURLToPath(new URL('../../../apps/cli/bin/freezer.js', import.meta.url))
/** It does next to nothing: small heaps are enough. */
const FLAGS = ['--max-semi-space-size=1', '--max-old-space-size=32', '--no-warnings']
const IDLE: Milliseconds = 30_000
/** Before a process that died is started again. */
const RESTART: Milliseconds = 1000
/** Where a person's display is, and who may open it. */
const SURROUNDINGS = [
  'DISPLAY',
  'WAYLAND_DISPLAY',
  'XAUTHORITY',
  'XDG_RUNTIME_DIR',
  'DBUS_SESSION_BUS_ADDRESS',
  'HOME',
]
/** A read of an input device keeps a thread. */
const THREADS = '64'

/** The process is there while tasks are: an idle agent pays nothing for it. */
export function createFreezer(components: FreezerComponents, init: FreezerInit = {}): Freezer {
  return new OutsideFreezer(components, init.idle ?? IDLE)
}

class OutsideFreezer implements Freezer {
  readonly #components: FreezerComponents
  readonly #idle: Milliseconds
  readonly #held = new Map<number, Held>()
  readonly #listeners = new Set<(at: Timestamp) => void>()
  readonly #lateListeners = new Set<(late: Milliseconds) => void>()
  #process: ChildProcess | null = null
  #sights: readonly InputSight[] | null = null
  #heeds = true
  #stand = false
  #seen: Timestamp = 0
  #cancelEnd = (): void => {}

  constructor(components: FreezerComponents, idle: Milliseconds) {
    this.#components = components
    this.#idle = idle
  }

  async start(): Promise<void> {}

  async stop(): Promise<void> {
    this.#cancelEnd()
    this.#held.clear()
    this.#end()
  }

  hold(process: HeldProcess): TaskHold {
    const held: Held = { process, isFrozen: false }
    this.#cancelEnd()
    this.#held.set(process.pid, held)
    if (this.#process === null) this.#begin()
    else this.#order({ type: 'hold', process })
    return {
      freeze: () => this.#turn(held, true),
      thaw: () => this.#turn(held, false),
      release: () => this.#release(held),
    }
  }

  heed(input: boolean): void {
    this.#heeds = input
    this.#order({ type: 'heed', input })
  }

  freeze(): void {
    this.#stand = true
    this.#order({ type: 'stand' })
  }

  thaw(): void {
    this.#stand = false
    this.#order({ type: 'go-on', seen: this.#seen })
  }

  onInput(listener: (at: Timestamp) => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  onLate(listener: (late: Milliseconds) => void): () => void {
    this.#lateListeners.add(listener)
    return () => this.#lateListeners.delete(listener)
  }

  sights(): readonly InputSight[] | null {
    return this.#sights
  }

  #turn(held: Held, isFrozen: boolean): void {
    held.isFrozen = isFrozen
    this.#order({ type: isFrozen ? 'freeze' : 'thaw', pid: held.process.pid })
  }

  #release(held: Held): void {
    const { pid } = held.process
    if (this.#held.get(pid) !== held) return
    this.#held.delete(pid)
    this.#order({ type: 'release', pid })
    if (this.#held.size > 0) return
    this.#cancelEnd()
    this.#cancelEnd = this.#components.timers.after(this.#idle, () => this.#end())
  }

  #begin(): void {
    const child = spawn(process.execPath, [...FLAGS, PROGRAM], {
      env: {
        UV_THREADPOOL_SIZE: THREADS,
        ...Object.fromEntries(
          SURROUNDINGS.flatMap((name) => (process.env[name] ? [[name, process.env[name]]] : [])),
        ),
      },
      cwd: '/',
      // In a session of its own: what keeps the agent's busy shall not keep it from freezing.
      detached: process.platform !== 'win32',
      stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
      windowsHide: true,
    })
    const gone = (why: string): void => {
      if (this.#process !== child) return
      this.#process = null
      this.#sights = null
      this.#components.logger.warn({ why }, 'input is not being watched: the watcher process ended')
      this.#cancelEnd()
      this.#cancelEnd = this.#components.timers.after(RESTART, () => {
        if (this.#held.size > 0 && this.#process === null) this.#begin()
      })
    }
    child.once('error', (error) => gone(errorText(error)))
    child.once('exit', (code, signal) => gone(`exit ${code ?? signal}`))
    child.on('message', (told) => this.#hear(told as Told))
    this.#process = child
    this.#order({ type: 'heed', input: this.#heeds })
    if (this.#stand) this.#order({ type: 'stand' })
    for (const { process, isFrozen } of this.#held.values()) {
      this.#order({ type: 'hold', process })
      if (isFrozen) this.#order({ type: 'freeze', pid: process.pid })
    }
  }

  #end(): void {
    const child = this.#process
    this.#process = null
    this.#sights = null
    if (child?.connected) child.disconnect()
  }

  #order(order: Order): void {
    if (this.#process?.connected) this.#process.send(order, () => undefined)
  }

  #hear(told: Told): void {
    if (told.type === 'sights') {
      this.#sights = told.sights
      return
    }
    if (told.type === 'late') {
      for (const listener of this.#lateListeners) listener(told.late)
      return
    }
    this.#seen = told.at
    for (const listener of this.#listeners) listener(told.at)
  }
}
