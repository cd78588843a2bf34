import { VirtualTime } from '@askee/core/testing'
import { expect, it } from 'vitest'
import type { WatcherEvent } from '../../src/freezer/messages.ts'
import { createInputMonitor } from '../../src/freezer/process/input-monitor.ts'
import { TaskProcesses } from '../../src/freezer/process/tasks.ts'

it('GOV-5 the input monitor reports each new user input, even after the clock is set back', () => {
  const timers = new VirtualTime()
  const events: WatcherEvent[] = []
  const monitor = createInputMonitor({
    timers,
    tasks: new TaskProcesses(timers),
    emit: (one) => events.push(one),
  })
  const now = 1_800_000_000_000
  // The third event was buffered in the kernel.
  for (const at of [now, now + 2000, now + 1500, now - 7_200_000]) monitor.onInput(at)
  expect(events).toEqual([now, now + 2000, now - 7_200_000].map((at) => ({ type: 'input', at })))
})
