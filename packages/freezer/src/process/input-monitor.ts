import type { Milliseconds, Timers, Timestamp } from '@askee/core'
import type { InputSource } from '../input/source.ts'
import type { WatcherCommand, WatcherEvent } from '../messages.ts'
import type { TaskProcesses } from './tasks.ts'

/**
 * How long further input is ignored after an input event. A mouse produces a thousand events per second, and handling
 * them all would slow the user down.
 */
const REARM_DELAY_MS: Milliseconds = 1000
/**
 * An event whose timestamp is more than this much earlier than the previous event's shows that the clock was set back. Such an
 * event counts as new input.
 */
const CLOCK_JUMP_MS: Milliseconds = 60_000

export interface InputMonitorComponents {
  readonly timers: Timers
  readonly tasks: TaskProcesses
  readonly emit: (event: WatcherEvent) => void
}

/** Freezes all tasks on input and then notifies the agent. */
export class InputMonitor {
  readonly #components: InputMonitorComponents
  #sources: readonly InputSource[] = []
  #freezesOnInput = true
  #last: Timestamp = 0

  constructor(components: InputMonitorComponents) {
    this.#components = components
  }

  setSources(sources: readonly InputSource[]): void {
    this.#sources = sources
    this.#listen()
  }

  onInput(at: Timestamp): void {
    const { tasks, timers, emit } = this.#components
    if (this.#freezesOnInput && !tasks.frozen) tasks.setAllFrozen(true)
    if (at > this.#last || at < this.#last - CLOCK_JUMP_MS) {
      this.#last = at
      emit({ type: 'input', at })
    }
    timers.after(REARM_DELAY_MS, () => this.#listen())
  }

  execute(command: WatcherCommand): void {
    const { tasks } = this.#components
    switch (command.type) {
      case 'hold':
        tasks.add(command.process)
        return
      case 'release':
        tasks.remove(command.pid)
        return
      case 'freeze':
      case 'thaw':
        tasks.setFrozen(command.pid, command.type === 'freeze')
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
