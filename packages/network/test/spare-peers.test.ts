import { silentLogger, systemRandom } from '@askee/core'
import { VirtualTime } from '@askee/core/testing'
import type { Libp2p, PeerId } from '@libp2p/interface'
import { peerIdFromString } from '@libp2p/peer-id'
import { multiaddr } from '@multiformats/multiaddr'
import { expect, it } from 'vitest'
import { BootstrapPeerTracker } from '../src/bootstrap-peer-tracker.ts'
import { REDIAL_INTERVAL_MS } from '../src/defaults.ts'
import { PeerEvictionTracker, peerDatastoreKey } from '../src/peer-eviction.ts'
import { PeerManager } from '../src/peer-manager.ts'
import { randomNodeId } from './nodes.ts'

it.for([false, true])(
  'NET-7 dials spare peers only directly, and only local ones if it listens at a relay (%s)',
  async (listensAtRelay) => {
    const time = new VirtualTime()
    const [relay, direct, distant] = [0, 1, 2].map(() => peerIdFromString(randomNodeId())) as [
      PeerId,
      PeerId,
      PeerId,
    ]
    const relayed = Array.from({ length: 10 }, () => peerIdFromString(randomNodeId()))
    const known = new PeerEvictionTracker(randomNodeId())
    for (const peer of [direct, distant, ...relayed]) known.add(peerDatastoreKey(peer))
    const address = multiaddr('/ip4/127.0.0.1/tcp/1')
    const counts = { direct: 0, distant: 0, relayed: 0, relayedLookups: 0 }
    const libp2p = {
      getConnections: () => [{ remotePeer: relay, remoteAddr: address }],
      peerStore: {
        async get(peer: PeerId) {
          const circuit = { multiaddr: address.encapsulate(`/p2p/${relay}/p2p-circuit`) }
          if (peer.equals(direct)) return { addresses: [{ multiaddr: address }, circuit] }
          if (peer.equals(distant)) return { addresses: [{ multiaddr: multiaddr('/ip4/20.0.0.1/tcp/1') }] }
          counts.relayedLookups++
          return { addresses: [circuit] }
        },
      },
      async dial(addresses: unknown) {
        const text = String(addresses)
        counts[text.includes('circuit') ? 'relayed' : text.includes('20.0.0.1') ? 'distant' : 'direct']++
        throw new Error('refused')
      },
    } as unknown as Libp2p
    const manager = new PeerManager(
      {
        libp2p,
        clock: time,
        timers: time,
        random: systemRandom,
        logger: silentLogger,
        known,
        firstPeers: new BootstrapPeerTracker([], time),
        ping: async () => {},
        discoverPeers: async () => {},
        countRelays: () => Number(listensAtRelay),
      },
      { bootstrap: [], minimumPeers: 8, period: REDIAL_INTERVAL_MS },
    )
    manager.start()
    await time.advance(120_000)
    await manager.stop()
    expect(counts).toMatchObject({ relayed: 0, relayedLookups: relayed.length })
    expect(counts.distant > 0).toBe(!listensAtRelay)
    expect(counts.direct).toBeGreaterThan(3)
  },
)
