import type { Timers } from '@askee/core'
import { type DBusCall, DBusConnection } from '../input/bus.ts'
import { findDesktopSession } from '../input/desktop.ts'
import { listPrograms } from '../linux/programs.ts'
import { createCommandSleepLock } from './command.ts'
import type { SleepLock } from './lock.ts'

const APPLICATION = 'Askee'
const GNOME_INHIBIT_SUSPEND = 4
const NO_WINDOW = 0
const GET_NAME_OWNER: DBusCall = {
  destination: 'org.freedesktop.DBus',
  path: '/org/freedesktop/DBus',
  interface: 'org.freedesktop.DBus',
  member: 'GetNameOwner',
  signature: 's',
}

/**
 * The calls that inhibit a desktop's automatic suspend: for GNOME and its forks, and for KDE. Xfce has KDE's interface too, but
 * there it also keeps the screen on and unlocked. `owner` is a bus name that only the right desktop has.
 */
function listInhibitCalls(reason: string): (DBusCall & { readonly owner: string })[] {
  return [
    {
      owner: 'org.gnome.SessionManager',
      destination: 'org.gnome.SessionManager',
      path: '/org/gnome/SessionManager',
      interface: 'org.gnome.SessionManager',
      member: 'Inhibit',
      signature: 'susu',
      body: [APPLICATION, NO_WINDOW, reason, GNOME_INHIBIT_SUSPEND],
    },
    {
      owner: 'org.kde.Solid.PowerManagement',
      destination: 'org.freedesktop.PowerManagement',
      path: '/org/freedesktop/PowerManagement/Inhibit',
      interface: 'org.freedesktop.PowerManagement.Inhibit',
      member: 'Inhibit',
      signature: 'ss',
      body: [APPLICATION, reason],
    },
  ]
}

/**
 * Creates a lock at the desktop's power manager, which ends it when the bus connection closes. logind is used only without a
 * desktop: its `idle` lock would also keep some screens on and unlocked, and its `sleep` lock would block a manual suspend.
 */
export function createLinuxSleepLock(timers: Timers, reason: string, programs = listPrograms): SleepLock {
  const bus = new DBusConnection('session', timers)
  const logind = createCommandSleepLock('systemd-inhibit', [
    '--what=idle',
    `--who=${APPLICATION}`,
    `--why=${reason}`,
  ])
  /** The unique bus name of the power manager that has the lock. A restarted manager has another name, and no locks. */
  let manager: unknown
  /** At the login screen or in another user's session, GNOME's power manager suspends regardless of logind's idle lock. */
  const isGnomeRunning = (): boolean => programs()?.some(({ name }) => name === 'gsd-power') ?? false

  async function acquireFromDesktop(): Promise<boolean> {
    for (const { owner: name, ...call } of listInhibitCalls(reason)) {
      const [owner] = (await bus.call({ ...GET_NAME_OWNER, body: [name] })) ?? []
      if (owner === undefined || (owner !== manager && (await bus.call(call)) === null)) continue
      manager = owner
      return true
    }
    manager = undefined
    return false
  }

  return {
    async acquire() {
      const isHeld = await acquireFromDesktop()
      if (!isHeld && (await findDesktopSession(bus)) === null && !isGnomeRunning()) return logind.acquire()
      logind.release()
      return isHeld
    },
    release() {
      manager = undefined
      bus.close()
      logind.release()
    },
  }
}
