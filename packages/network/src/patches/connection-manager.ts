import { once } from 'node:events'
import { systemTimers } from '@askee/core'
import type { Connection, MultiaddrConnection, PeerId } from '@libp2p/interface'
import type { InboundGate } from '../connections/inbound-gate.ts'
import { withDeadline } from '../deadline.ts'
import { BUSY_REPLY_TIMEOUT_MS, MAX_INBOUND_HANDSHAKES } from '../defaults.ts'

/** The multistream-select header, and the answer that the proposed encryption is not available. */
const BUSY_REPLY = Buffer.from('\x13/multistream/1.0.0\n\x03na\n')

/** The members of libp2p's components that are replaced. Not all of them are part of libp2p's types. */
interface Internals {
  readonly upgrader: { upgradeInbound(connection: MultiaddrConnection, options: never): Promise<void> }
  readonly connectionManager: {
    readonly connectionPruner: { start(): void }
    readonly reconnectQueue: { start(): void; afterStart(): void }
    acceptIncomingConnection(): boolean
    afterUpgradeInbound(): void
    getConnections(peer?: PeerId): Connection[]
    getConnectionsMap(): { get(peer: PeerId): Connection[] | undefined; values(): Iterable<Connection[]> }
  }
}

/**
 * A libp2p service that disables the parts of libp2p's connection manager that do not suit a crowd.
 * - Admission and pruning list all connections for each new one, in quadratic time, and the rate limit allows no burst.
 *   `gate` and `ConnectionEvictor` replace them.
 * - The reconnect queue redials at once, so that all peers of a restarted node arrive together. `PeerManager` replaces it.
 */
export function overrideConnectionManager(gate: InboundGate): (components: object) => object {
  return (components) => {
    const { upgrader, connectionManager: manager } = components as Internals
    const byPeer = manager.getConnectionsMap()
    manager.getConnections = (peer) =>
      peer === undefined ? [...byPeer.values()].flat() : (byPeer.get(peer) ?? [])
    manager.connectionPruner.start = () => {}
    manager.reconnectQueue.start = () => {}
    manager.reconnectQueue.afterStart = () => {}
    manager.acceptIncomingConnection = () => true
    manager.afterUpgradeInbound = () => {}
    const upgradeInbound = upgrader.upgradeInbound.bind(upgrader)
    let replying = 0
    upgrader.upgradeInbound = async (connection, options) => {
      const end = gate(connection.remoteAddr)
      if (end !== undefined) return upgradeInbound(connection, options).finally(end)
      if (replying < MAX_INBOUND_HANDSHAKES) {
        replying++
        await replyBusy(connection).finally(() => replying--)
      }
      throw new Error('too many new connections')
    }
    return {}
  }
}

/** Declines the handshake in a way that the dialer can distinguish from a reset, at no cost in cryptography. */
async function replyBusy(connection: MultiaddrConnection): Promise<void> {
  connection.send(BUSY_REPLY)
  // The dialer closes first. Closing with its proposal unread would reset the connection and discard the reply.
  await withDeadline(systemTimers, BUSY_REPLY_TIMEOUT_MS, undefined, (signal) =>
    once(connection, 'close', { signal }),
  )
}
