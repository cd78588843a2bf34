import { systemClock, systemTimers } from '@askee/core/system'
import { systemSensors } from '../../profile/system/index.ts'
import { pollIdleTime } from './idle-time.ts'
import type { InputSourceOpener } from './source.ts'

/** Watches the idle time that Windows and macOS report. */
export const openSystemInputSource: InputSourceOpener = async (onInput, onLost) => {
  const idleTime = async () => systemSensors?.idleTime() ?? null
  if ((await idleTime()) === null) {
    return { status: { source: 'system', state: 'unknown', detail: 'the system reports no idle time' } }
  }
  return {
    status: { source: 'system', state: 'watched', detail: '' },
    source: pollIdleTime({ clock: systemClock, timers: systemTimers, idleTime }, onInput, onLost),
  }
}
