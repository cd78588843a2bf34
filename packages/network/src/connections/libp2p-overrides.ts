import type { Connection, MultiaddrConnection, PeerId } from '@libp2p/interface'
import type { InboundGate } from './inbound-gate.ts'

/** The members of libp2p's components that are replaced. Not all of them are part of libp2p's types. */
interface Internals {
  readonly upgrader: { upgradeInbound(connection: MultiaddrConnection, options: never): Promise<void> }
  readonly connectionManager: {
    readonly connectionPruner: { start(): void }
    acceptIncomingConnection(): boolean
    afterUpgradeInbound(): void
    getConnections(peer?: PeerId): Connection[]
    getConnectionsMap(): {
      size: number
      get(peer: PeerId): Connection[] | undefined
      values(): Iterable<Connection[]>
    }
  }
}

/**
 * A libp2p service that replaces the connection manager's admission and pruning. libp2p lists all connections twice for each
 * new one, and builds each list in quadratic time. Its rate limit allows no burst.
 */
export function overrideConnectionManager(gate: InboundGate, limit: number): (components: object) => object {
  return (components) => {
    const { upgrader, connectionManager: manager } = components as Internals
    const byPeer = manager.getConnectionsMap()
    manager.getConnections = (peer) =>
      peer === undefined ? [...byPeer.values()].flat() : (byPeer.get(peer) ?? [])
    manager.connectionPruner.start = () => {}
    manager.acceptIncomingConnection = () => byPeer.size < limit
    manager.afterUpgradeInbound = () => {}
    const upgradeInbound = upgrader.upgradeInbound.bind(upgrader)
    upgrader.upgradeInbound = async (connection, options) => {
      const end = gate(connection.remoteAddr)
      if (end === undefined) throw new Error('too many new connections')
      await upgradeInbound(connection, options).finally(end)
    }
    return {}
  }
}
