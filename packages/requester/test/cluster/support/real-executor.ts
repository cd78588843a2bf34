import { systemTimers } from '@askee/core'
import { overrideMethods } from '@askee/core/testing'
import type { Executor } from '@askee/sandbox'
import type { RunningTime } from '../../../../core/test/running-time.ts'

const TICK_MS = 10

/**
 * Wraps a real sandbox so that virtual time cannot run ahead of it.
 * @param tasks `instant` stops virtual time while a task runs. `paced` lets it pass no faster than real time, for tests in
 * which a timer must interrupt or measure a running task.
 */
export function onVirtualTime(time: RunningTime, sandbox: Executor, tasks: 'instant' | 'paced'): Executor {
  return overrideMethods(sandbox, {
    start: (signal) => time.hold(sandbox.start(signal)),
    async execute(request) {
      const task = await time.hold(sandbox.execute(request))
      if (tasks === 'instant') void time.hold(task.outcome)
      else void task.outcome.then(time.every(TICK_MS, () => void time.hold(systemTimers.sleep(TICK_MS))))
      return overrideMethods(task, { usage: () => time.hold(task.usage()) })
    },
  })
}
