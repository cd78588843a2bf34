import type { Mesh, NodeId } from '@askee/core'
import type { Connection } from '@libp2p/interface'
import { peerIdFromString } from '@libp2p/peer-id'
import { multiaddr } from '@multiformats/multiaddr'
import { CONNECTION_NOTICE_TIMEOUT_MS, REQUEST_PROTOCOL } from '../defaults.ts'
import type { MeshParts } from '../parts.ts'
import { crossesRouters, getHost } from '../reach/addresses.ts'
import type { PartnerAddressStore } from './address-store.ts'
import { PORT_LIMITS, PORT_PROTOCOL } from './port-protocol.ts'

export interface AddressExchangeComponents extends MeshParts<'libp2p'>, Pick<Mesh, 'request'> {
  readonly addresses: Pick<PartnerAddressStore, 'record'>
  readonly dispatcher: Pick<Mesh, 'handle'>
  /** Whether the other end of a connection is certainly on the local network. */
  readonly isLocal: (connection: Connection) => boolean
  /** Returns this node's public IPv4 listen addresses that identify withholds. */
  readonly listUnconfirmed: () => string[]
}

/** Records where the directly connected peers listen, and notifies them of this node's port, until the returned function is called. */
export function startAddressExchange(components: AddressExchangeComponents): () => void {
  const { libp2p, request, addresses, dispatcher, isLocal, listUnconfirmed } = components
  const notified = new WeakSet<Connection>()

  function sendPort(connection: Connection): void {
    if (notified.has(connection) || connection.status !== 'open' || crossesRouters(connection)) return
    const port = Number(/\/tcp\/(\d+)/.exec(listUnconfirmed()[0] ?? '')?.[1] ?? 0)
    if (port === 0) return
    notified.add(connection)
    const peer = connection.remotePeer.toString() as NodeId
    const options = { timeout: CONNECTION_NOTICE_TIMEOUT_MS, maxResponseBytes: 0 }
    request(peer, PORT_PROTOCOL, Uint8Array.of(port >> 8, port), options).catch(() => undefined)
  }

  libp2p.addEventListener('peer:identify', ({ detail: { connection, listenAddrs, protocols } }) => {
    addresses.record(connection, listenAddrs, isLocal(connection))
    if (protocols.includes(REQUEST_PROTOCOL)) sendPort(connection)
  })
  return dispatcher.handle(PORT_PROTOCOL, PORT_LIMITS, async ({ from, body: [high, low] }) => {
    if (high === undefined || low === undefined) return new Uint8Array(0)
    for (const connection of libp2p.getConnections(peerIdFromString(from))) {
      if (!`${connection.remoteAddr}`.startsWith('/ip4/')) continue
      const address = multiaddr(`/ip4/${getHost(connection.remoteAddr)}/tcp/${(high << 8) | low}`)
      addresses.record(connection, [address], false)
    }
    return new Uint8Array(0)
  })
}
