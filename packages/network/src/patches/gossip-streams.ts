import { AskeeError } from '@askee/core'
import type { GossipSub } from '@libp2p/gossipsub'
import type { Connection, Libp2p, PeerId } from '@libp2p/interface'

/** gossipsub internals that are not part of its public interface. */
interface GossipSubInternals {
  readonly protocols?: readonly string[]
  readonly streamsOutbound?: ReadonlyMap<string, unknown>
  onPeerConnected?(peer: PeerId, connection: Connection): void
}

/**
 * Returns a function that reopens lost gossip streams. Call that function periodically. After an address change, two peers have
 * two connections. gossipsub uses only the older connection, and considers the peer gone when that connection closes.
 * @throws AskeeError `mesh/internal` if gossipsub's internals have changed
 */
export function createGossipStreamRepairer(libp2p: Libp2p, pubsub: GossipSub): () => void {
  const internals = pubsub as unknown as GossipSubInternals
  const { protocols, streamsOutbound } = internals
  const connected = internals.onPeerConnected?.bind(pubsub)
  if (protocols === undefined || streamsOutbound === undefined || connected === undefined) {
    throw new AskeeError('mesh/internal', 'expected the streams of gossipsub, received another version')
  }
  const reopen = async (connection: Connection): Promise<void> => {
    const peer = await libp2p.peerStore.get(connection.remotePeer)
    if (peer.protocols.some((protocol) => protocols.includes(protocol))) connected(peer.id, connection)
  }
  return () => {
    for (const connection of libp2p.getConnections()) {
      const { status, limits, remotePeer } = connection
      if (status !== 'open' || limits !== undefined || streamsOutbound.has(remotePeer.toString())) continue
      // A peer that has left the peer store has no connection either.
      void reopen(connection).catch(() => {})
    }
  }
}
