/** libp2p sends the same addresses to every peer. These wrappers withhold the private ones from peers outside the local network. */

import type { IdentifyPushComponents } from '@libp2p/identify'
import type { Connection, Libp2p, PeerId, Startable, StreamHandler } from '@libp2p/interface'
import type { KadDHT } from '@libp2p/kad-dht'
import { peerIdFromMultihash } from '@libp2p/peer-id'
import { type Multiaddr, multiaddr } from '@multiformats/multiaddr'
import { decode } from 'multiformats/hashes/digest'
import { isLocalConnection, isRelayed, sharePrivateRange } from '../reach/addresses.ts'
import { withOverrides } from './components.ts'

/** Whether one of this node's addresses may leave the local network. */
export type AddressFilter = (address: Multiaddr) => boolean

/**
 * Runs identify or identify-push twice: for local connections, and with fewer addresses for all others. `announceFilter` would
 * hide the addresses from neighbors too, who would then forget how to reach this node.
 * @returns the local instance, which also starts and stops the other
 */
export function splitByAudience<S>(
  create: (components: IdentifyPushComponents) => S,
  isShared: AddressFilter,
): (components: IdentifyPushComponents) => S {
  return (components) => {
    const { addressManager, connectionManager, registrar } = components
    const handlers = new Map<boolean, StreamHandler>()
    const dispatch: StreamHandler = (stream, connection) =>
      handlers.get(isLocalConnection(connection))?.(stream, connection)
    const createFor = (isLocal: boolean): S & Startable => {
      const getAddresses = (): Multiaddr[] =>
        addressManager.getAddresses().filter((one) => isLocal || isShared(one))
      const getConnections = (): Connection[] =>
        connectionManager.getConnections().filter((one) => isLocalConnection(one) === isLocal)
      const handle: typeof registrar.handle = async (protocol, handler, options) => {
        handlers.set(isLocal, handler)
        if (isLocal) await registrar.handle(protocol, dispatch, options)
      }
      const overrides = {
        addressManager: withOverrides(addressManager, { getAddresses }),
        connectionManager: withOverrides(connectionManager, { getConnections }),
        registrar: withOverrides(registrar, { handle }),
      }
      return create(withOverrides(components, overrides)) as S & Startable
    }
    const [local, remote] = [createFor(true), createFor(false)]
    return Object.assign(local, { beforeStart: () => remote.start(), beforeStop: () => remote.stop() })
  }
}

interface RelayInternals {
  makeReservation(peer: PeerId, expire: bigint): Promise<{ addrs: Uint8Array[] }>
}

/** Wraps the relay server, which lists all of its addresses in each reservation. */
export function withSharedReservations<C extends Pick<IdentifyPushComponents, 'connectionManager'>, S>(
  create: (components: C) => S,
  isShared: AddressFilter,
): (components: C) => S {
  return (components) => {
    const server = create(components) as S & RelayInternals
    const makeReservation = server.makeReservation.bind(server)
    server.makeReservation = async (peer, expire) => {
      const reservation = await makeReservation(peer, expire)
      if (components.connectionManager.getConnections(peer).some(isLocalConnection)) return reservation
      return { ...reservation, addrs: reservation.addrs.filter((bytes) => isShared(multiaddr(bytes))) }
    }
    return server
  }
}

interface DhtResponse {
  closer?: { id: Uint8Array; multiaddrs: Uint8Array[] }[]
}

interface DhtAudience {
  /** Whether anybody may learn an address. */
  readonly isPublished: AddressFilter
  /** Whether the other end of a connection is certainly on the local network. */
  readonly isLocal: (connection: Connection) => boolean
}

interface DhtInternals {
  readonly rpc: {
    handleMessage(from: PeerId, message: unknown, options: unknown): Promise<DhtResponse | undefined>
  }
}

/**
 * Names a peer's private addresses only while that peer and the asker are both connected from the local network, so that a laptop
 * does not carry them into the next one. kad-dht's `peerInfoMapper` cannot do that, because it does not know who asks.
 */
export function hidePrivateDhtAddresses(
  dht: KadDHT,
  libp2p: Pick<Libp2p, 'getConnections'>,
  { isPublished, isLocal }: DhtAudience,
): void {
  const { rpc } = dht as unknown as DhtInternals
  const handleMessage = rpc.handleMessage.bind(rpc)
  rpc.handleMessage = async (from, message, options) => {
    const response = await handleMessage(from, message, options)
    if (response?.closer === undefined) return response
    const asker = libp2p.getConnections(from).filter(isLocal)
    const isInRange: AddressFilter = (address) =>
      isRelayed(address) || asker.some(({ remoteAddr }) => sharePrivateRange(address, remoteAddr))
    for (const peer of response.closer) {
      const areLocal =
        asker.length > 0 && libp2p.getConnections(peerIdFromMultihash(decode(peer.id))).some(isLocal)
      const mayLearn: AddressFilter = (address) => isPublished(address) || (areLocal && isInRange(address))
      peer.multiaddrs = peer.multiaddrs.filter((bytes) => mayLearn(multiaddr(bytes)))
    }
    response.closer = response.closer.filter(({ multiaddrs }) => multiaddrs.length > 0)
    return response
  }
}
