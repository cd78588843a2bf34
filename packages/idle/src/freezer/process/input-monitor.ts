import type { Milliseconds, Timers, Timestamp } from '@askee/core'
import type { InputSource } from '../input/source.ts'
import type { WatcherCommand, WatcherEvent } from '../messages.ts'
import type { TaskProcesses } from './tasks.ts'

/**
 * How long further input is ignored after an input event. A mouse produces a thousand events per second, and handling
 * them all would slow the user down.
 */
const REARM_DELAY_MS: Milliseconds = 1000
/** An event that is this much older than the previous one shows that the clock was set back, and counts as new input. */
const CLOCK_JUMP_MS: Milliseconds = 60_000

export interface InputMonitorComponents {
  readonly timers: Timers
  readonly tasks: TaskProcesses
  readonly emit: (event: WatcherEvent) => void
}

export interface InputMonitor {
  setSources(sources: readonly InputSource[]): void
  /** Freezes all tasks and then notifies the agent. */
  onInput(at: Timestamp): void
  execute(command: WatcherCommand): void
}

export function createInputMonitor({ timers, tasks, emit }: InputMonitorComponents): InputMonitor {
  let sources: readonly InputSource[] = []
  let freezesOnInput = true
  let last: Timestamp = 0
  const listen = (): void => {
    for (const source of sources) source.listen()
  }
  const monitor: InputMonitor = {
    setSources(current) {
      sources = current
      listen()
    },
    onInput(at) {
      if (freezesOnInput && !tasks.frozen) tasks.setAllFrozen(true)
      if (at > last || at < last - CLOCK_JUMP_MS) {
        last = at
        emit({ type: 'input', at })
      }
      timers.after(REARM_DELAY_MS, listen)
    },
    execute(command) {
      if (command.type === 'hold') tasks.add(command.process)
      else if (command.type === 'input') monitor.onInput(command.at)
      else if (command.type === 'heed') freezesOnInput = command.input
      else if (command.type === 'stand') tasks.setAllFrozen(true)
      else if (command.type === 'go-on') {
        listen()
        if (!freezesOnInput || last <= command.seen) tasks.setAllFrozen(false)
      } else if (command.type === 'release') tasks.remove(command.pid)
      else tasks.setFrozen(command.pid, command.type === 'freeze')
    },
  }
  return monitor
}
