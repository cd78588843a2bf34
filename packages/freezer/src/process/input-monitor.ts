import type { Milliseconds, Timers, Timestamp } from '@askee/core'
import type { InputSource } from '../input/source.ts'
import type { WatcherCommand, WatcherEvent } from '../messages.ts'
import type { TaskProcesses } from './tasks.ts'

/**
 * How long the sources stay unarmed after input. A mouse produces a thousand events per second, and handling them all
 * would slow the user down.
 */
const REARM_DELAY_MS: Milliseconds = 1000
/** Input that predates the last one by more than this counts as new, because the clock must have been set back. */
const CLOCK_JUMP_MS: Milliseconds = 60_000

export interface InputMonitorComponents {
  readonly timers: Timers
  readonly tasks: TaskProcesses
  readonly emit: (event: WatcherEvent) => void
}

/** Freezes all tasks on input and then notifies the agent. */
export class InputMonitor {
  readonly #parts: InputMonitorComponents
  #sources: readonly InputSource[] = []
  #freezesOnInput = true
  #last: Timestamp = 0

  constructor(parts: InputMonitorComponents) {
    this.#parts = parts
  }

  setSources(sources: readonly InputSource[]): void {
    this.#sources = sources
    this.#listen()
  }

  /** Handles input that occurred at time `at`. */
  onInput(at: Timestamp): void {
    const { tasks, timers, emit } = this.#parts
    if (this.#freezesOnInput && !tasks.frozen) tasks.setAllFrozen(true)
    if (at > this.#last || at < this.#last - CLOCK_JUMP_MS) {
      this.#last = at
      emit({ type: 'input', at })
    }
    timers.after(REARM_DELAY_MS, () => this.#listen())
  }

  execute(command: WatcherCommand): void {
    const { tasks } = this.#parts
    switch (command.type) {
      case 'hold':
        tasks.add(command.process)
        return
      case 'release':
        tasks.remove(command.pid)
        return
      case 'freeze':
      case 'thaw':
        tasks.hold(command.pid, command.type === 'freeze')
        return
      case 'heed':
        this.#freezesOnInput = command.input
        return
      case 'stand':
        tasks.setAllFrozen(true)
        return
      case 'go-on':
        this.#listen()
        if (!this.#freezesOnInput || this.#last <= command.seen) tasks.setAllFrozen(false)
        return
      default:
        command satisfies never
    }
  }

  #listen(): void {
    for (const source of this.#sources) source.listen()
  }
}
