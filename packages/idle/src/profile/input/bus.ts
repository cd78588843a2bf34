import type { EventEmitter } from 'node:events'
import { existsSync } from 'node:fs'
import type { Milliseconds, Timers } from '@askee/core'
import type { MessageBus } from '@jellybrick/dbus-next'

export interface DBusCall {
  readonly destination: string
  readonly path: string
  readonly interface: string
  readonly member: string
  readonly signature?: string
  readonly body?: unknown[]
}

/** A service that does not answer within this time counts as absent. */
const TIMEOUT: Milliseconds = 3000

/** A D-Bus connection that opens on first use and reconnects after a failure. */
export class DBusConnection {
  readonly #kind: 'system' | 'session'
  readonly #timers: Timers
  #bus: MessageBus | null = null
  /** A callback for each pending call that aborts the call. After a disconnect, these calls would otherwise never be answered. */
  readonly #waiting = new Set<() => void>()

  constructor(kind: 'system' | 'session', timers: Timers) {
    this.#kind = kind
    this.#timers = timers
  }

  /** Returns the reply body; null if the bus or the service is unavailable. */
  call(call: DBusCall): Promise<readonly unknown[] | null> {
    return new Promise((resolve) => {
      const end = (body: readonly unknown[] | null): void => {
        cancel()
        this.#waiting.delete(giveUp)
        resolve(body)
      }
      const giveUp = (): void => end(null)
      // The bus may have ended with its session, so the next call connects again.
      const cancel = this.#timers.after(TIMEOUT, () => this.close())
      this.#waiting.add(giveUp)
      this.#send(call).then(end, giveUp)
    })
  }

  close(): void {
    this.#bus?.disconnect()
    this.#reset()
  }

  async #send(call: DBusCall): Promise<readonly unknown[] | null> {
    if (!isAvailable(this.#kind)) return null
    // Imported lazily: it is slow to load, and servers do not need it.
    const library = await import('@jellybrick/dbus-next')
    this.#bus ??= this.#connect(library)
    const message = new library.Message({ ...call, flags: library.MessageFlag.NO_AUTO_START })
    return (await this.#bus.call(message))?.body ?? null
  }

  #connect({ systemBus, sessionBus }: typeof import('@jellybrick/dbus-next')): MessageBus {
    const bus = this.#kind === 'system' ? systemBus() : sessionBus()
    const events = bus as unknown as EventEmitter
    events.on('error', () => {
      if (this.#bus === bus) this.#reset()
    })
    return bus
  }

  #reset(): void {
    this.#bus = null
    for (const giveUp of [...this.#waiting]) giveUp()
  }
}

/** Returns the value of a D-Bus property; undefined if it is unavailable. */
export async function readProperty(
  bus: DBusConnection,
  service: string,
  owner: string,
  name: string,
): Promise<unknown> {
  const answer = await bus.call({
    destination: service,
    path: `/${service.replaceAll('.', '/')}`,
    interface: 'org.freedesktop.DBus.Properties',
    member: 'Get',
    signature: 'ss',
    body: [owner, name],
  })
  return (answer?.[0] as { readonly value?: unknown } | undefined)?.value
}

function isAvailable(kind: 'system' | 'session'): boolean {
  const address = process.env[`DBUS_${kind.toUpperCase()}_BUS_ADDRESS`]
  if (address !== undefined) return address !== ''
  const { XDG_RUNTIME_DIR: own = '' } = process.env
  const sockets =
    kind === 'system' ? ['/run/dbus/system_bus_socket', '/var/run/dbus/system_bus_socket'] : [`${own}/bus`]
  return sockets.some((path) => existsSync(path))
}
