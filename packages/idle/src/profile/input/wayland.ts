import { connect } from 'node:net'
import type { Milliseconds } from '@askee/core'
import type { TimeComponents, UserInputAdapter } from './adapter.ts'
import {
  decodeMessages,
  decodeRegistryGlobalEvent,
  encodeMessage,
  type WaylandMessage,
} from './wayland-wire.ts'

/** Object ids. A client must allocate them in ascending order. */
const [DISPLAY, REGISTRY, LISTED, SEAT, NOTIFIER, NOTIFICATION, SETTLED] = [1, 2, 3, 4, 5, 6, 7]
const [SYNC, GET_REGISTRY] = [0, 1]
const BIND = 0
const GLOBAL = 0
const IDLED = 0
const STANDARD_PROTOCOL = 'ext_idle_notifier_v1'
/** The older idle protocol, which sway before 1.8 and Plasma before 5.27 offer. */
const KDE_PROTOCOL = 'org_kde_kwin_idle'
/** A compositor that does not list its protocols within this time is considered hung. */
const TIMEOUT: Milliseconds = 3000
/** If the compositor's first `idled` event is overdue by more than this, the user counts as active. */
const SETTLING: Milliseconds = 400

interface IdleConnection {
  /** Resolves to false if the compositor is gone or has no idle protocol. */
  readonly isWatching: Promise<boolean>
  isClosed(): boolean
  idleTime(): Milliseconds
  close(): void
}

/**
 * Reads the last input time through the Wayland idle protocol of KDE, sway and other compositors. The protocol cannot report
 * input from before the adapter connected, so the time of connecting counts as an input.
 * @param path the compositor's socket
 * @param threshold time without input after which the compositor reports idleness. Until then, the user counts as active
 */
export function createWaylandInputAdapter(
  components: TimeComponents,
  path: string,
  threshold: Milliseconds,
): UserInputAdapter {
  let connection: IdleConnection | null = null
  return {
    name: 'wayland',
    async read(now) {
      if (connection === null || connection.isClosed())
        connection = watchIdleTime(components, path, threshold)
      const current = connection
      return (await current.isWatching) ? now - Math.round(current.idleTime()) : 'absent'
    },
    close: () => connection?.close(),
  }
}

function watchIdleTime(
  { clock, timers }: TimeComponents,
  path: string,
  threshold: Milliseconds,
): IdleConnection {
  const globals = new Map<string, { id: number; version: number }>()
  const watching = Promise.withResolvers<boolean>()
  let unread: Buffer = Buffer.alloc(0)
  /** Monotonic time of the last input; null while the user is active. */
  let lastInput: Milliseconds | null = clock.monotonic()
  let hasIdled = false
  let cancelTimer = timers.after(TIMEOUT, close)
  const socket = connect(path).on('error', close).on('close', close).on('data', onData)
  const send = (...message: Parameters<typeof encodeMessage>) => socket.write(encodeMessage(...message))

  function close(): void {
    cancelTimer()
    socket.destroy()
    watching.resolve(false)
  }

  function onData(chunk: Buffer): void {
    try {
      const { messages, rest } = decodeMessages(Buffer.concat([unread, chunk]))
      unread = rest
      for (const message of messages) onEvent(message)
    } catch {
      close()
    }
  }

  function onEvent({ object, opcode, body }: WaylandMessage): void {
    if (object === REGISTRY && opcode === GLOBAL) {
      const { name, ...global } = decodeRegistryGlobalEvent(body)
      if (!globals.has(name)) globals.set(name, global)
    } else if (object === LISTED) subscribe()
    else if (object === NOTIFICATION && opcode === IDLED) {
      hasIdled = true
      // If the first `idled` event is on time, there was no input since the connection began.
      lastInput ??= clock.monotonic() - threshold
    } else if (object === NOTIFICATION || (object === SETTLED && !hasIdled)) lastInput = null
  }

  function subscribe(): void {
    cancelTimer()
    const protocol = globals.has(STANDARD_PROTOCOL) ? STANDARD_PROTOCOL : KDE_PROTOCOL
    const [seat, notifier] = [globals.get('wl_seat'), globals.get(protocol)]
    if (seat === undefined || notifier === undefined) return void close()
    const version = protocol === STANDARD_PROTOCOL ? Math.min(2, notifier.version) : 1
    send(REGISTRY, BIND, seat.id, 'wl_seat', 1, SEAT)
    send(REGISTRY, BIND, notifier.id, protocol, version, NOTIFIER)
    // Request 1 is get_idle_notification. Version 2 adds request 2, which ignores programs that keep the screen awake.
    if (protocol === STANDARD_PROTOCOL) send(NOTIFIER, version, NOTIFICATION, threshold, SEAT)
    else send(NOTIFIER, 0, NOTIFICATION, SEAT, threshold)
    // A user who is active throughout causes no event. A round trip distinguishes that from a slow compositor.
    cancelTimer = timers.after(threshold + SETTLING, () => send(DISPLAY, SYNC, SETTLED))
    watching.resolve(true)
  }

  send(DISPLAY, GET_REGISTRY, REGISTRY)
  send(DISPLAY, SYNC, LISTED)
  return {
    isWatching: watching.promise,
    isClosed: () => socket.destroyed,
    idleTime: () => (lastInput === null ? 0 : clock.monotonic() - lastInput),
    close,
  }
}
