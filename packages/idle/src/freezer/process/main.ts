/**
 * The watcher process, which detects user input and freezes tasks. It does nothing else, because other work would delay
 * freezing. `freezer.ts` starts it, and it exits with the agent.
 */
import { systemClock, systemTimers } from '@askee/core/system'
import { openDesktopInputSource } from '../input/desktop.ts'
import { openDeviceInputSource } from '../input/devices.ts'
import type { InputSource, InputSourceOpener } from '../input/source.ts'
import { openSystemInputSource } from '../input/system.ts'
import {
  type InputSourceStatus,
  SCRIPTED_INPUT_FLAG,
  SIMULATED_INPUT_SIGNAL,
  type WatcherCommand,
  type WatcherEvent,
} from '../messages.ts'
import { createInputMonitor } from './input-monitor.ts'
import { TaskProcesses } from './tasks.ts'
import { monitorWakeLatency, NORMAL_TIMER_DELAY_MS } from './wake-latency.ts'

/** Delay before retrying a lost or missing input source, since the user may log in or plug in a device. */
const REOPEN_MS = 10_000
const OPENERS: readonly InputSourceOpener[] =
  process.platform === 'win32' || process.platform === 'darwin'
    ? [openSystemInputSource]
    : [openDesktopInputSource, openDeviceInputSource]

const tasks = new TaskProcesses(systemTimers)
const emit = (event: WatcherEvent): void => void process.send?.(event, undefined, {}, () => undefined)
const monitor = createInputMonitor({ timers: systemTimers, tasks, emit })
const statuses: InputSourceStatus[] = []
const sources: (InputSource | undefined)[] = []

process.on('message', (command) => monitor.execute(command as WatcherCommand))
process.on(SIMULATED_INPUT_SIGNAL, () => monitor.onInput(systemClock.now()))
// Set the title only now, so that a tool that finds the process by name can safely signal it.
process.title = 'askee-freezer'
process.once('disconnect', () => {
  tasks.killRunners()
  // A normal exit would wait for the threads that are blocked reading devices.
  process.kill(process.pid, 'SIGKILL')
})
monitorWakeLatency(
  {
    clock: systemClock,
    timers: systemTimers,
    tasksMayRun: () => !tasks.frozen,
    slack: NORMAL_TIMER_DELAY_MS,
  },
  (late) => emit({ type: 'late', late }),
)
if (!process.argv.includes(SCRIPTED_INPUT_FLAG))
  await Promise.all(OPENERS.map((open, index) => openSource(open, index)))

async function openSource(open: InputSourceOpener, index: number): Promise<void> {
  const setSource = (source: InputSource | undefined): void => {
    sources[index] = source
    monitor.setSources(sources.filter((one) => one !== undefined))
  }
  let isLost = false
  const reopen = (): void => {
    // Each of several devices may report the loss.
    if (isLost) return
    isLost = true
    setSource(undefined)
    systemTimers.after(REOPEN_MS, () => void openSource(open, index))
  }
  const { status, source } = await open(monitor.onInput, reopen)
  if (source === undefined) reopen()
  statuses[index] = status
  setSource(source)
  emit({ type: 'sights', sights: statuses.filter((one) => one !== undefined) })
}
