import type { Milliseconds } from '@askee/core'
import { systemClock, systemTimers } from '@askee/core/system'
import {
  createGnomeInputAdapter,
  createWaylandInputAdapter,
  DBusConnection,
  findDesktopSession,
  type UserInputAdapter,
} from '../../profile/input/index.ts'
import { pollIdleTime } from './idle-time.ts'
import type { InputSourceOpener } from './source.ts'
import { openX11InputSource } from './x11.ts'

/** The idle timeout that is requested from Wayland. Wayland reports only input that follows at least this much idle time. */
const WAYLAND_THRESHOLD: Milliseconds = 100
const components = { clock: systemClock, timers: systemTimers }

/** Watches for user input on the current Linux desktop, through the X server, Wayland's idle protocol or GNOME's idle monitor. */
export const openDesktopInputSource: InputSourceOpener = async (onInput, onLost) => {
  const bus = new DBusConnection('session', systemTimers)
  const desktop = await findDesktopSession(bus)
  bus.close()
  if (desktop === null) return { status: { source: 'x11', state: 'absent', detail: 'no local display' } }
  if (desktop.kind === 'x11') return openX11InputSource(desktop.address, onInput, onLost)
  for (const adapter of [
    createWaylandInputAdapter(components, desktop.address, WAYLAND_THRESHOLD),
    createGnomeInputAdapter(bus),
  ]) {
    const idleTime = () => idleTimeOf(adapter)
    if ((await idleTime()) === null) continue
    return {
      status: { source: adapter.name, state: 'watched', detail: desktop.address },
      source: pollIdleTime({ ...components, idleTime }, onInput, onLost),
    }
  }
  return { status: { source: 'wayland', state: 'unknown', detail: 'the compositor reports no idle time' } }
}

/** Returns the time since the last input. If `adapter` cannot report that time, it is closed and null is returned. */
async function idleTimeOf(adapter: UserInputAdapter): Promise<Milliseconds | null> {
  const now = systemClock.now()
  const input = await adapter.read(now)
  if (typeof input === 'number') return now - input
  adapter.close()
  return null
}
