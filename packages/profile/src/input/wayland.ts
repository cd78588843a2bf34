import { connect, type Socket } from 'node:net'
import type { Clock, Milliseconds, Timers } from '@askee/core'
import type { UserInputAdapter } from './adapter.ts'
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

interface WaylandComponents {
  readonly clock: Clock
  readonly timers: Timers
}

/**
 * Reads the last input time through the Wayland idle protocol of KDE, sway and other compositors. The protocol cannot report
 * input from before the adapter connected, so the time of connecting counts as an input.
 * @param path the compositor's socket
 * @param threshold time without input after which the compositor reports idleness. Until then, the user counts as active
 */
export function createWaylandInputAdapter(
  components: WaylandComponents,
  path: string,
  threshold: Milliseconds,
): UserInputAdapter {
  let connection: IdleConnection | null = null
  return {
    name: 'wayland',
    async read(now) {
      if (connection === null || connection.isClosed)
        connection = new IdleConnection(components, path, threshold)
      const current = connection
      return (await current.isWatching) ? now - Math.round(current.idleTime()) : 'absent'
    },
    close: () => connection?.close(),
  }
}

class IdleConnection {
  readonly #components: WaylandComponents
  readonly #threshold: Milliseconds
  readonly #socket: Socket
  readonly #globals = new Map<string, { id: number; version: number }>()
  readonly #watching = Promise.withResolvers<boolean>()
  /** Resolves to false if the compositor is gone or has no idle protocol. */
  readonly isWatching = this.#watching.promise
  #unread: Buffer = Buffer.alloc(0)
  /** Monotonic time of the last input; null while the user is active. */
  #lastInput: Milliseconds | null
  #hasIdled = false
  #cancelTimer: () => void

  constructor(components: WaylandComponents, path: string, threshold: Milliseconds) {
    this.#components = components
    this.#threshold = threshold
    this.#lastInput = components.clock.monotonic()
    this.#cancelTimer = components.timers.after(TIMEOUT, () => this.close())
    this.#socket = connect(path)
    this.#socket.on('error', () => this.close()).on('close', () => this.close())
    this.#socket.on('data', (chunk: Buffer) => this.#read(chunk))
    this.#send(DISPLAY, GET_REGISTRY, REGISTRY)
    this.#send(DISPLAY, SYNC, LISTED)
  }

  get isClosed(): boolean {
    return this.#socket.destroyed
  }

  idleTime(): Milliseconds {
    return this.#lastInput === null ? 0 : this.#components.clock.monotonic() - this.#lastInput
  }

  close(): void {
    this.#cancelTimer()
    this.#socket.destroy()
    this.#watching.resolve(false)
  }

  #read(chunk: Buffer): void {
    try {
      const { messages, rest } = decodeMessages(Buffer.concat([this.#unread, chunk]))
      this.#unread = rest
      for (const message of messages) this.#onEvent(message)
    } catch {
      this.close()
    }
  }

  #onEvent({ object, opcode, body }: WaylandMessage): void {
    if (object === REGISTRY && opcode === GLOBAL) {
      const { name, ...global } = decodeRegistryGlobalEvent(body)
      if (!this.#globals.has(name)) this.#globals.set(name, global)
    } else if (object === LISTED) this.#subscribe()
    else if (object === NOTIFICATION && opcode === IDLED) {
      this.#hasIdled = true
      // If the first `idled` event is on time, there was no input since the connection began.
      this.#lastInput ??= this.#components.clock.monotonic() - this.#threshold
    } else if (object === NOTIFICATION || (object === SETTLED && !this.#hasIdled)) this.#lastInput = null
  }

  #subscribe(): void {
    this.#cancelTimer()
    const protocol = this.#globals.has(STANDARD_PROTOCOL) ? STANDARD_PROTOCOL : KDE_PROTOCOL
    const [seat, notifier] = [this.#globals.get('wl_seat'), this.#globals.get(protocol)]
    if (seat === undefined || notifier === undefined) {
      this.close()
      return
    }
    const version = protocol === STANDARD_PROTOCOL ? Math.min(2, notifier.version) : 1
    this.#send(REGISTRY, BIND, seat.id, 'wl_seat', 1, SEAT)
    this.#send(REGISTRY, BIND, notifier.id, protocol, version, NOTIFIER)
    // Request 1 is get_idle_notification. Version 2 adds request 2, which ignores programs that keep the screen awake.
    if (protocol === STANDARD_PROTOCOL) this.#send(NOTIFIER, version, NOTIFICATION, this.#threshold, SEAT)
    else this.#send(NOTIFIER, 0, NOTIFICATION, SEAT, this.#threshold)
    // A user who is active throughout causes no event. A round trip tells that apart from a slow compositor.
    const settle = (): void => this.#send(DISPLAY, SYNC, SETTLED)
    this.#cancelTimer = this.#components.timers.after(this.#threshold + SETTLING, settle)
    this.#watching.resolve(true)
  }

  #send(...message: Parameters<typeof encodeMessage>): void {
    this.#socket.write(encodeMessage(...message))
  }
}
