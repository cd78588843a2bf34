import type { Timers } from '@askee/core'
import { DBusConnection } from '../input/bus.ts'

const X11_TIMEOUT_MS = 3000

/** Whether this Linux desktop shows tray icons, by either protocol. Null if neither D-Bus nor X11 answers. */
export async function hasSystemTray(timers: Timers): Promise<boolean | null> {
  const bus = new DBusConnection('session', timers)
  const answer = await bus.call({
    destination: 'org.freedesktop.DBus',
    path: '/org/freedesktop/DBus',
    interface: 'org.freedesktop.DBus',
    member: 'NameHasOwner',
    signature: 's',
    body: ['org.kde.StatusNotifierWatcher'],
  })
  bus.close()
  if (answer?.[0] === true) return true
  const { DISPLAY } = process.env
  return (DISPLAY ? await hasX11Tray(DISPLAY, timers).catch(() => null) : null) ?? (answer && false)
}

async function hasX11Tray(display: string, timers: Timers): Promise<boolean | null> {
  const { createClient } = await import('x11')
  return new Promise((resolve) => {
    const end = (hasTray: boolean | null): void => {
      cancel()
      client.stream?.destroy()
      resolve(hasTray)
    }
    const cancel = timers.after(X11_TIMEOUT_MS, () => end(null))
    const client = createClient({ display }, (error) => {
      if (error) return end(null)
      client.InternAtom(false, '_NET_SYSTEM_TRAY_S0', (_, atom) =>
        client.GetSelectionOwner(atom, (failure, owner) => end(failure ? null : owner !== 0)),
      )
    }).on('error', () => end(null))
  })
}
