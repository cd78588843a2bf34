import type { Milliseconds, Timestamp } from '@askee/core'
import { systemSensors } from '../system/index.ts'
import type { LastUserInputTime, TimeComponents, UserInputAdapter } from './adapter.ts'
import { DBusConnection } from './bus.ts'
import { type DesktopSession, findDesktopSession } from './desktop.ts'
import { createGnomeInputAdapter } from './gnome.ts'
import { createLogindInputAdapter } from './logind.ts'
import { createWaylandInputAdapter } from './wayland.ts'
import { createX11InputAdapter } from './x11.ts'

export interface InputReading {
  readonly input: Timestamp | 'nobody' | null
  /** Each adapter's reading, for `askee profile`. */
  readonly adapters: readonly { readonly name: string; readonly input: LastUserInputTime }[]
}

export interface InputMonitor {
  read(now: Timestamp): Promise<InputReading>
  close(): void
}

/** Idle time after which the Wayland compositor notifies the agent. A shorter time would wake the agent at every typing pause. */
const WAYLAND_THRESHOLD: Milliseconds = 5000

/** Watches the time of the last user input across all adapters. */
export function watchUserInput(components: TimeComponents): InputMonitor {
  if (systemSensors === null) return watchLinuxInput(components)
  const name = process.platform === 'win32' ? 'GetLastInputInfo' : 'iohid'
  return {
    async read(now) {
      const idle = systemSensors?.idleTime() ?? null
      const input = idle === null ? null : now - idle
      return { input, adapters: [{ name, input }] }
    },
    close() {},
  }
}

/** Watches input on Linux. Each reading finds the desktop again, because the user may log in and out. */
function watchLinuxInput(components: TimeComponents): InputMonitor {
  const { timers } = components
  const bus = new DBusConnection('session', timers)
  const logind = createLogindInputAdapter(new DBusConnection('system', timers))
  let current: DesktopSession | null = null
  let adapters: readonly UserInputAdapter[] = []
  let isClosed = false
  const switchTo = (desktop: DesktopSession | null): void => {
    for (const adapter of adapters) adapter.close()
    current = desktop
    if (desktop === null) adapters = []
    else if (desktop.kind === 'x11') adapters = [createX11InputAdapter(desktop.address, timers)]
    else
      adapters = [
        createGnomeInputAdapter(bus),
        createWaylandInputAdapter(components, desktop.address, WAYLAND_THRESHOLD),
      ]
  }
  return {
    async read(now) {
      const desktop = await findDesktopSession(bus)
      if (isClosed) return { input: null, adapters: [] }
      if (desktop?.address !== current?.address) switchTo(desktop)
      const readings = await Promise.all(
        [...adapters, logind].map(async (one) => ({ name: one.name, input: await one.read(now) })),
      )
      const inputs = readings.map(({ input }) => input)
      return { input: latest(inputs, desktop?.kind === 'wayland'), adapters: readings }
    },
    close() {
      isClosed = true
      switchTo(null)
      logind.close()
      bus.close()
    },
  }
}

/** The latest input that any adapter reports; `nobody` on a machine without a screen. */
function latest(inputs: readonly LastUserInputTime[], hasScreen: boolean): InputReading['input'] {
  const times = inputs.filter((input) => typeof input === 'number')
  if (times.length > 0) return Math.max(...times)
  if (inputs.includes(null)) return null
  return inputs.includes('nobody') || !hasScreen ? 'nobody' : null
}
