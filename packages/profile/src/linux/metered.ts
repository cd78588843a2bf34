import type { Clock, Milliseconds, Timers, Timestamp } from '@askee/core'
import { z } from 'zod'
import { DBusConnection } from '../input/bus.ts'

/** How long NetworkManager's answer is cached. The network rarely changes. */
const PERIOD: Milliseconds = 60_000
const answerSchema = z.tuple([z.object({ value: z.number() })])
/** Whether the network is metered, indexed by NMMetered: UNKNOWN, YES, NO, GUESS_YES, GUESS_NO. */
const MEANINGS: readonly (boolean | null)[] = [null, true, false, true, false]

/** Asks NetworkManager whether the network is metered. */
export function createMeteredNetworkDetector({
  clock,
  timers,
}: {
  readonly clock: Clock
  readonly timers: Timers
}): {
  read(): Promise<boolean | null>
  close(): void
} {
  const bus = new DBusConnection('system', timers)
  let last: { at: Timestamp; isMetered: boolean | null } | null = null
  return {
    async read() {
      const now = clock.now()
      if (last !== null && now - last.at < PERIOD) return last.isMetered
      const answer = await bus.call({
        destination: 'org.freedesktop.NetworkManager',
        path: '/org/freedesktop/NetworkManager',
        interface: 'org.freedesktop.DBus.Properties',
        member: 'Get',
        signature: 'ss',
        body: ['org.freedesktop.NetworkManager', 'Metered'],
      })
      const value = answerSchema.safeParse(answer).data?.[0].value
      last = { at: now, isMetered: value === undefined ? null : (MEANINGS[value] ?? null) }
      return last.isMetered
    },
    close: () => bus.close(),
  }
}
