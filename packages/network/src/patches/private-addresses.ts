/** libp2p sends the same addresses to every peer. These wrappers withhold the private ones from peers outside the local network. */

import type { IdentifyPushComponents } from '@libp2p/identify'
import type { Connection, PeerId, Startable, StreamHandler } from '@libp2p/interface'
import type { KadDHT } from '@libp2p/kad-dht'
import { type Multiaddr, multiaddr } from '@multiformats/multiaddr'
import { isLocalConnection } from '../reach/addresses.ts'
import { mayBePrivate } from '../special-addresses.ts'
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

interface DhtInternals {
  readonly rpc: {
    handlers: {
      GET_VALUE: { handle(...args: unknown[]): Promise<{ closer: { multiaddrs: Uint8Array[] }[] }> }
    }
  }
}

/** Filters the peers in GET_VALUE responses, the only ones to which kad-dht does not apply `peerInfoMapper`. */
export function hidePrivateDhtAddresses(dht: KadDHT): void {
  const handler = (dht as unknown as DhtInternals).rpc.handlers.GET_VALUE
  const handle = handler.handle.bind(handler)
  handler.handle = async (...args) => {
    const response = await handle(...args)
    for (const peer of response.closer)
      peer.multiaddrs = peer.multiaddrs.filter((bytes) => !mayBePrivate(multiaddr(bytes)))
    return response
  }
}
