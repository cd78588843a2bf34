import { type Clock, errorText, type Logger, type Timers } from '@askee/core'
import type { Connection, Libp2p, PeerId } from '@libp2p/interface'
import { multiaddr } from '@multiformats/multiaddr'
import { withDeadline } from '../deadline.ts'
import { DIRECT_DIAL_MS } from '../defaults.ts'
import { isDirect, OVER_RELAY } from './addresses.ts'

/** Over which two peers arrange a WebRTC connection. */
const SIGNALING_PROTOCOL = '/webrtc-signaling/0.0.1'

/** After this time both ends use a direct connection. */
const SETTLED_MS = 10_000

/** Until the second try for a direct connection; then twice as long each time. */
const RETRY_MS = 30_000

export interface DirectConnectionsComponents {
  readonly libp2p: Libp2p
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
  /** Requests to the peer go over the direct connection from now on. */
  readonly onDirect: (peer: PeerId) => void
  /** Whether requests still run over a connection. */
  readonly isUsed: (connection: Connection) => boolean
}

/**
 * Puts a direct connection beside each one that this node made over a relay, and closes the relayed one once nothing runs over it.
 * Where the routers do not let a direct one through, the relay goes on.
 */
export class DirectConnections {
  readonly #components: DirectConnectionsComponents

  /** By relayed connection that this node made: when a direct one is tried next (monotonic), and how long after that again. */
  readonly #tries = new WeakMap<Connection, { after: number; wait: number }>()

  constructor(components: DirectConnectionsComponents) {
    this.#components = components
  }

  /** @param connection one whose other end said which protocols it speaks */
  async identified(connection: Connection, protocols: readonly string[]): Promise<void> {
    const { libp2p, onDirect } = this.#components
    const peer = connection.remotePeer
    const others = libp2p.getConnections(peer).filter((other) => other !== connection)
    if (isDirect(connection)) {
      if (!others.every(isDirect)) onDirect(peer)
      return
    }
    if (connection.direction !== 'outbound' || !protocols.includes(SIGNALING_PROTOCOL)) return
    this.#tries.set(connection, { after: 0, wait: RETRY_MS })
    await this.#try(connection)
  }

  /** Called now and then: tries again what failed, for a busy machine or a lost packet may have been the cause. */
  look(): void {
    for (const connection of this.#components.libp2p.getConnections()) void this.#try(connection)
    this.#closeSpare()
  }

  async #try(connection: Connection): Promise<void> {
    const { libp2p, clock, timers, logger } = this.#components
    const peer = connection.remotePeer
    const next = this.#tries.get(connection)
    if (
      next === undefined ||
      clock.monotonic() < next.after ||
      libp2p.getConnections(peer).some(isOpenDirect)
    )
      return
    this.#tries.set(connection, { after: clock.monotonic() + next.wait, wait: 2 * next.wait })
    const address = connection.remoteAddr.toString().replace(OVER_RELAY, '')
    try {
      const around = multiaddr(`${address}/p2p-circuit/webrtc/p2p/${peer}`)
      const made = await withDeadline(timers, DIRECT_DIAL_MS, undefined, (signal) =>
        libp2p.dial(around, { signal }),
      )
      // libp2p joins all dials to one peer: this may be the result of another one.
      if (isDirect(made)) logger.info({ peer: peer.toString() }, 'connected directly')
    } catch (error) {
      const details = { peer: peer.toString(), error: errorText(error) }
      logger.debug(details, 'no direct connection; staying on the relay')
    }
  }

  #closeSpare(): void {
    const { libp2p, clock, isUsed } = this.#components
    const connections = libp2p.getConnections()
    // Young ones are left alone: the other end may not know of them yet.
    const settled = clock.now() - SETTLED_MS
    const direct = new Set(
      connections
        .filter((connection) => isOpenDirect(connection) && connection.timeline.open < settled)
        .map(({ remotePeer }) => remotePeer.toString()),
    )
    for (const connection of connections) {
      if (isOpenDirect(connection) || !direct.has(connection.remotePeer.toString()) || isUsed(connection))
        continue
      void connection.close().catch((error: unknown) => connection.abort(error as Error))
    }
  }
}

function isOpenDirect(connection: Connection): boolean {
  return connection.status === 'open' && isDirect(connection)
}
