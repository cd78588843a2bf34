import type { Connection, PeerId } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'
import { isDirect, leadsNowhere } from './addresses.ts'

/** An object with some members replaced; everything else is the original's. */
function withMembers<T extends object>(original: T, members: Partial<Record<keyof T, unknown>>): T {
  return new Proxy(original, {
    get(target, name) {
      if (name in members) return members[name as keyof T]
      const value = Reflect.get(target, name)
      return typeof value === 'function' ? value.bind(target) : value
    },
  })
}

interface Components {
  readonly connectionManager: { openConnection(target: never, options?: object): Promise<unknown> }
}

/**
 * The parts of libp2p for the DHT. It pings whoever is to enter its table, over a stream that it opens for that. A connection says
 * as much, and mostly there is one.
 */
export function withoutPings<T extends Components, S>(service: (components: T) => S): (components: T) => S {
  return (components) => {
    const ping = (peer: never, options?: object) => components.connectionManager.openConnection(peer, options)
    return service(withMembers(components, { ping: { ping } } as never))
  }
}

/**
 * libp2p's random walk looks for peers without a rest between lookups: in a small network it takes a whole core for ever, and the
 * process does not end. Ours finds nobody; `PeerKeeping` finds peers.
 */
const noWalk = { walk: async function* () {} }

/** The parts of libp2p for a service that would walk the network at random. */
export function withoutWalk<T extends object, S>(service: (components: T) => S): (components: T) => S {
  return (components) => service(withMembers(components, { randomWalk: noWalk } as never))
}

interface RelayComponents {
  readonly addressManager: {
    confirmObservedAddr(address: Multiaddr, options?: object): void
    removeObservedAddr(address: Multiaddr, options?: object): void
  }
}

/**
 * The parts of libp2p for reservations at relays. One over a WebRTC connection brings an address without a host. libp2p cannot keep
 * such a one, and the error would end the process.
 */
export function withRealAddresses<T extends RelayComponents, S>(
  service: (components: T) => S,
): (components: T) => S {
  return withoutWalk((components) => {
    const manager = components.addressManager
    const addressManager = withMembers(manager, {
      confirmObservedAddr: (address: Multiaddr, options?: object) =>
        leadsNowhere(address) ? undefined : manager.confirmObservedAddr(address, options),
      removeObservedAddr: (address: Multiaddr, options?: object) =>
        leadsNowhere(address) ? undefined : manager.removeObservedAddr(address, options),
    })
    return service(withMembers(components, { addressManager } as never))
  })
}

/**
 * The parts of libp2p for AutoNAT. To see whether a peer can be reached it dials it and hangs up. Without `force` it would get
 * the connection that is there already, and close that one.
 */
export function withOwnDials<T extends Components, S>(service: (components: T) => S): (components: T) => S {
  return withoutWalk((components) => {
    const manager = components.connectionManager
    const openConnection = (target: never, options?: object) =>
      manager.openConnection(target, { ...options, force: true })
    return service(
      withMembers(components, { connectionManager: withMembers(manager, { openConnection }) } as never),
    )
  })
}

interface ConnectedComponents {
  readonly connectionManager: { getConnections(peer?: PeerId): Connection[] }
}

/** The parts of libp2p for relaying. It takes the first connection to a peer, and fails if that one goes over a relay itself. */
export function withDirectFirst<T extends ConnectedComponents, S>(
  service: (components: T) => S,
): (components: T) => S {
  return (components) => {
    const manager = components.connectionManager
    const getConnections = (peer?: PeerId) =>
      manager.getConnections(peer).toSorted((a, b) => Number(isDirect(b)) - Number(isDirect(a)))
    return service(
      withMembers(components, { connectionManager: withMembers(manager, { getConnections }) } as never),
    )
  }
}

interface WebRTCComponents {
  readonly upgrader: { upgradeInbound(connection: never, options: never): Promise<void> }
}

/**
 * The parts of libp2p for WebRTC. When the dialer gives up, @libp2p/webrtc on the other side takes the end of the signaling for
 * success. libp2p would then have a direct connection that carries nothing, and it would be preferred to the relay.
 */
export function withConnectedPeers<T extends WebRTCComponents, S>(
  service: (components: T) => S,
): (components: T) => S {
  return (components) => {
    const { upgrader } = components
    const upgradeInbound = async (
      connection: { peerConnection: { connectionState: string } },
      options: never,
    ) => {
      const { connectionState } = connection.peerConnection
      if (connectionState !== 'connected')
        throw new Error(`expected a WebRTC connection, but it is ${connectionState}`)
      await upgrader.upgradeInbound(connection as never, options)
    }
    return service(withMembers(components, { upgrader: withMembers(upgrader, { upgradeInbound }) } as never))
  }
}
