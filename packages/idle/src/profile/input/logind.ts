import { statSync } from 'node:fs'
import type { Timestamp } from '@askee/core'
import { z } from 'zod'
import { orNull } from '../linux/files.ts'
import type { UserInputAdapter } from './adapter.ts'
import type { DBusConnection } from './bus.ts'

const SERVICE = 'org.freedesktop.login1'
/** Limit on the sessions queried in one reading. */
const MAX_SESSIONS = 64

const listSchema = z.tuple([z.array(z.tuple([z.string(), z.number(), z.string(), z.string(), z.string()]))])
const variant = <T extends z.ZodType>(value: T): z.ZodObject<{ value: T }> => z.object({ value })
const sessionSchema = z.tuple([
  z.object({
    Type: variant(z.string()),
    Class: variant(z.string()),
    State: variant(z.string()),
    TTY: variant(z.string()),
    Seat: variant(z.tuple([z.string(), z.string()])),
    IdleHint: variant(z.boolean()),
    IdleSinceHint: variant(z.union([z.bigint(), z.number()])),
  }),
])
type Session = z.output<typeof sessionSchema>[0]

/** Reads the activity of local sessions from systemd-logind. SSH sessions do not count. */
export function createLogindInputAdapter(bus: DBusConnection): UserInputAdapter {
  const properties = async (path: string): Promise<Session | null> => {
    const answer = await bus.call({
      destination: SERVICE,
      path,
      interface: 'org.freedesktop.DBus.Properties',
      member: 'GetAll',
      signature: 's',
      body: [`${SERVICE}.Session`],
    })
    return sessionSchema.safeParse(answer).data?.[0] ?? null
  }
  return {
    name: 'logind',
    async read() {
      const answer = await bus.call({
        destination: SERVICE,
        path: '/org/freedesktop/login1',
        interface: `${SERVICE}.Manager`,
        member: 'ListSessions',
      })
      const list = listSchema.safeParse(answer).data?.[0]
      if (list === undefined) return 'absent'
      const sessions = await Promise.all(list.slice(0, MAX_SESSIONS).map((one) => properties(one[4])))
      const inputs = sessions.flatMap((session) => (session && isAtScreen(session) ? [inputOf(session)] : []))
      if (inputs.length === 0) return 'nobody'
      return inputs.every((input) => input !== null) ? Math.max(...inputs) : null
    },
    close: () => bus.close(),
  }
}

function isAtScreen({ Type, Class, State, Seat }: Session): boolean {
  if (Class.value !== 'user' || State.value === 'closing') return false
  return Type.value === 'tty' ? Seat.value[0] !== '' : ['x11', 'wayland', 'mir'].includes(Type.value)
}

/** Returns a session's last input time. `IdleHint=false` counts as unknown, because some desktops never set it. */
function inputOf({ Type, TTY, IdleHint, IdleSinceHint }: Session): Timestamp | null {
  if (Type.value === 'tty') return lastTerminalInput(`/dev/${TTY.value}`)
  return IdleHint.value ? Math.floor(Number(IdleSinceHint.value) / 1000) : null
}

/** Returns the access time of a terminal's device, which typing updates. */
function lastTerminalInput(terminal: string): Timestamp | null {
  return /^\/dev\/tty\d+$/.test(terminal) ? orNull(() => Math.floor(statSync(terminal).atimeMs)) : null
}
