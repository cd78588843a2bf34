import { systemTimers } from '@askee/core'
import type { Connection, PeerId } from '@libp2p/interface'
import { DIRECT_DIAL_TIMEOUT_MS } from '../defaults.ts'
import { isDirect } from '../reach/addresses.ts'

/** Returns a proxy of `original` with some members overridden. */
export function withOverrides<T extends object>(original: T, members: Partial<Record<keyof T, unknown>>): T {
  return new Proxy(original, {
    get(target, name) {
      if (name in members) return members[name as keyof T]
      const value = Reflect.get(target, name)
      return typeof value === 'function' ? value.bind(target) : value
    },
  })
}

/** A libp2p service or transport factory. */
type Factory<T, S> = (components: T) => S

/** Returns a function that wraps a factory, so that the factory gets the components from `replace` instead of libp2p's own. */
function overriding<C extends object>(replace: (components: C) => object) {
  return <T extends C, S>(service: Factory<T, S>): Factory<T, S> =>
    (components) =>
      service(withOverrides(components, replace(components)))
}

interface Dialing {
  readonly connectionManager: { openConnection(target: never, options?: object): Promise<unknown> }
}

/** Wraps the DHT service so that it does not ping a connected peer before adding it to the routing table. */
export const withoutDhtPings = overriding((components: Dialing) => ({
  ping: {
    ping: (peer: never, options?: object) => components.connectionManager.openConnection(peer, options),
  },
}))

/**
 * A random walk that yields no peers; `PeerManager` discovers them instead. libp2p's walk never pauses between lookups,
 * so in a small network it uses a whole core and prevents the process from exiting.
 */
const noWalk = { walk: async function* () {} }

/** Wraps the relay transport so that it does not search the DHT for relays. */
export const withoutRandomWalk = overriding(() => ({ randomWalk: noWalk }))

/** Wraps AutoNAT so that each probe dials a new connection, instead of reusing and then closing an existing one. */
export const withNewConnectionPerProbe = overriding(({ connectionManager }: Dialing) => {
  const openConnection = (target: never, options?: object) =>
    connectionManager.openConnection(target, { ...options, force: true })
  return { randomWalk: noWalk, connectionManager: withOverrides(connectionManager, { openConnection }) }
})

interface Connected {
  readonly connectionManager: { getConnections(peer?: PeerId): Connection[] }
}

/** Wraps the relay service so that it sees a peer's direct connections first. Forwarding over a relayed one can fail. */
export const withDirectConnectionsFirst = overriding(({ connectionManager }: Connected) => {
  const getConnections = (peer?: PeerId) =>
    connectionManager.getConnections(peer).toSorted((a, b) => Number(isDirect(b)) - Number(isDirect(a)))
  return { connectionManager: withOverrides(connectionManager, { getConnections }) }
})

interface Upgrading {
  readonly upgrader: {
    upgradeInbound(connection: never, options: never): Promise<void>
    createInboundAbortSignal(signal: AbortSignal): AbortSignal
  }
}

/**
 * Wraps the WebRTC transport to reject an inbound connection that is not established, because libp2p would prefer it to the
 * working relayed one. It also gives the handshake more time.
 */
export const withoutFailedWebRTCConnections = overriding(({ upgrader }: Upgrading) => {
  const upgradeInbound = async (
    connection: { peerConnection: { connectionState: string } },
    options: never,
  ) => {
    const state = connection.peerConnection.connectionState
    if (state !== 'connected') throw new Error(`expected a WebRTC connection, but it is ${state}`)
    await upgrader.upgradeInbound(connection as never, options)
  }
  // Signaling, ICE, DTLS and SCTP take more round trips than libp2p's timeout of an inbound handshake allows.
  const createInboundAbortSignal = (stopping: AbortSignal): AbortSignal => {
    const timeout = new AbortController()
    const clear = systemTimers.after(DIRECT_DIAL_TIMEOUT_MS, () => timeout.abort())
    return Object.assign(AbortSignal.any([stopping, timeout.signal]), { clear })
  }
  return { upgrader: withOverrides(upgrader, { createInboundAbortSignal, upgradeInbound }) }
})
