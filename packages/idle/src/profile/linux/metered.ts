import type { Milliseconds, Timestamp } from '@askee/core'
import type { TimeComponents } from '../input/adapter.ts'
import { DBusConnection, readProperty } from '../input/bus.ts'

/** How long NetworkManager's answer is cached. The network rarely changes. */
const PERIOD: Milliseconds = 60_000
const SERVICE = 'org.freedesktop.NetworkManager'
/** Whether the network is metered, indexed by NMMetered: UNKNOWN, YES, NO, GUESS_YES, GUESS_NO. */
const MEANINGS: readonly (boolean | null)[] = [null, true, false, true, false]

/** Asks NetworkManager whether the network is metered. */
export function createMeteredNetworkDetector({ clock, timers }: TimeComponents): {
  read(): Promise<boolean | null>
  close(): void
} {
  const bus = new DBusConnection('system', timers)
  let last: { at: Timestamp; isMetered: boolean | null } | null = null
  return {
    async read() {
      const now = clock.now()
      if (last !== null && now - last.at < PERIOD) return last.isMetered
      const value = await readProperty(bus, SERVICE, SERVICE, 'Metered')
      last = { at: now, isMetered: typeof value === 'number' ? (MEANINGS[value] ?? null) : null }
      return last.isMetered
    },
    close: () => bus.close(),
  }
}
