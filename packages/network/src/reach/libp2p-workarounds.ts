import type { Connection, PeerId } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'
import { isDirect, lacksRelayHost } from './addresses.ts'

/** Returns a proxy of `original` with some members overridden. */
function withOverrides<T extends object>(original: T, members: Partial<Record<keyof T, unknown>>): T {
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

/** Wraps the DHT service so that it does not ping a connected peer before adding it to the routing table. */
export function withoutDhtPings<T extends Components, S>(
  service: (components: T) => S,
): (components: T) => S {
  return (components) => {
    const ping = (peer: never, options?: object) => components.connectionManager.openConnection(peer, options)
    return service(withOverrides(components, { ping: { ping } } as never))
  }
}

/**
 * A random walk that yields no peers; `PeerManager` discovers them instead. libp2p's walk never pauses between lookups,
 * so in a small network it uses a whole core and prevents the process from exiting.
 */
const noWalk = { walk: async function* () {} }

/** Disables the DHT random walk for a service. */
export function withoutRandomWalk<T extends object, S>(service: (components: T) => S): (components: T) => S {
  return (components) => service(withOverrides(components, { randomWalk: noWalk } as never))
}

interface RelayComponents {
  readonly addressManager: {
    confirmObservedAddr(address: Multiaddr, options?: object): void
    removeObservedAddr(address: Multiaddr, options?: object): void
  }
}

/**
 * Wraps the relay transport to drop addresses without a host, which result from a reservation over WebRTC. libp2p
 * cannot store them, and its error would crash the process.
 */
export function withoutHostlessAddresses<T extends RelayComponents, S>(
  service: (components: T) => S,
): (components: T) => S {
  return withoutRandomWalk((components) => {
    const manager = components.addressManager
    const addressManager = withOverrides(manager, {
      confirmObservedAddr: (address: Multiaddr, options?: object) =>
        lacksRelayHost(address) ? undefined : manager.confirmObservedAddr(address, options),
      removeObservedAddr: (address: Multiaddr, options?: object) =>
        lacksRelayHost(address) ? undefined : manager.removeObservedAddr(address, options),
    })
    return service(withOverrides(components, { addressManager } as never))
  })
}

/** Wraps AutoNAT so that each probe dials a new connection, instead of reusing and then closing an existing one. */
export function withNewConnectionPerProbe<T extends Components, S>(
  service: (components: T) => S,
): (components: T) => S {
  return withoutRandomWalk((components) => {
    const manager = components.connectionManager
    const openConnection = (target: never, options?: object) =>
      manager.openConnection(target, { ...options, force: true })
    return service(
      withOverrides(components, { connectionManager: withOverrides(manager, { openConnection }) } as never),
    )
  })
}

interface ConnectedComponents {
  readonly connectionManager: { getConnections(peer?: PeerId): Connection[] }
}

/**
 * Wraps the relay service so that it sees a peer's direct connections before the relayed ones. Forwarding can fail if the service
 * picks a relayed connection.
 */
export function withDirectConnectionsFirst<T extends ConnectedComponents, S>(
  service: (components: T) => S,
): (components: T) => S {
  return (components) => {
    const manager = components.connectionManager
    const getConnections = (peer?: PeerId) =>
      manager.getConnections(peer).toSorted((a, b) => Number(isDirect(b)) - Number(isDirect(a)))
    return service(
      withOverrides(components, { connectionManager: withOverrides(manager, { getConnections }) } as never),
    )
  }
}

interface WebRTCComponents {
  readonly upgrader: { upgradeInbound(connection: never, options: never): Promise<void> }
}

/**
 * Wraps the WebRTC transport to reject an inbound connection whose dialer has given up. @libp2p/webrtc mistakes the end of
 * signaling for success, and libp2p would then prefer the dead connection to the working relayed one.
 */
export function withoutFailedWebRTCConnections<T extends WebRTCComponents, S>(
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
    return service(
      withOverrides(components, { upgrader: withOverrides(upgrader, { upgradeInbound }) } as never),
    )
  }
}
