import { type NodeId, systemClock, systemRandom, systemTimers } from '@askee/core'
import { eventually } from '@askee/core/testing'
import { createIdentity } from '@askee/keys'
import { MessageType } from '@libp2p/kad-dht'
import { peerIdFromString } from '@libp2p/peer-id'
import { multiaddr } from '@multiformats/multiaddr'
import { afterEach, describe, expect, it } from 'vitest'
import { MAX_PEER_ENTRY_BYTES } from '../src/defaults.ts'
import { createLibp2pNode } from '../src/libp2p-node.ts'
import { discoverPeers, limitAdvertisedPeers } from '../src/patches/dht-discovery.ts'
import { ValidatingDhtDatastore } from '../src/records/guarded-datastore.ts'
import { type HostileNode, startHostileNode } from './hostile.ts'
import { createLoopbackNode, randomNodeId } from './nodes.ts'

const NODES = 6
const WANTED = 4

const stops: (() => unknown)[] = []
afterEach(async () => {
  for (const stop of stops.splice(0).reverse()) await stop()
})

async function started(bootstrap: readonly string[] = []) {
  const node = createLoopbackNode({ bootstrap, keepingPeriod: 200, minimumPeers: WANTED })
  await node.start()
  stops.push(() => node.stop())
  return node
}

describe('peer discovery', () => {
  it('NET-4 a node reaches its minimum peer count through a single bootstrap peer', async () => {
    const centre = await started()
    const nodes = await Promise.all(Array.from({ length: NODES }, () => started(centre.addresses())))
    await eventually(() => nodes.every((node) => node.peers().length >= WANTED))
  })
})

const address = (i: number) => multiaddr(`/ip4/10.${i >> 16}.${(i >> 8) & 255}.${i & 255}/tcp/4001`)

/** Makes the node answer every FIND_NODE with these peers, also as providers, each with the given number of addresses. */
function advertisePeers(hostile: HostileNode, names: readonly NodeId[], addresses: number): void {
  const peers = names.map((id) => ({
    id: peerIdFromString(id).toMultihash().bytes,
    multiaddrs: Array.from({ length: addresses }, (_, i) => address(i).bytes),
  }))
  const internals = hostile.services.dht as unknown as { rpc: { handlers: Record<string, object> } }
  internals.rpc.handlers[MessageType.FIND_NODE.toString()] = {
    handle: async (_from: unknown, message: object) => ({
      ...message,
      closer: peers,
      providers: peers.toReversed(),
    }),
  }
}

/** Starts a libp2p node configured like the mesh's and exposes its peer store. */
async function startRawNode(self = createIdentity(systemRandom)) {
  const datastore = new ValidatingDhtDatastore(systemClock, self.id)
  const gater = { denyDialMultiaddr: (target: unknown) => !String(target).startsWith('/ip4/127.0.0.1/') }
  const components = { identity: self, clock: systemClock, datastore, gater, topics: new Map() }
  const node = await createLibp2pNode(
    { ...components, onMulticast: () => {} },
    {
      network: 'local',
      listen: ['/ip4/127.0.0.1/tcp/0'],
      mdns: 'off',
      topics: new Map(),
    },
  )
  limitAdvertisedPeers(node.services.dht)
  await node.start()
  stops.push(() => node.stop())
  const addressesOf = async (id: NodeId) =>
    (await node.peerStore.get(peerIdFromString(id)).catch(() => undefined))?.addresses.length ?? 0
  return { node, datastore, addressesOf }
}

describe('peers advertised in DHT responses', () => {
  it('NET-5 accepts at most 20 peers with 8 addresses each from one DHT response', async () => {
    const hostile = await startHostileNode()
    stops.push(() => hostile.stop())
    const names = Array.from({ length: 100 }, randomNodeId)
    advertisePeers(hostile, names, 50)
    const { node, addressesOf } = await startRawNode()
    await node.dial(hostile.getMultiaddrs())
    const ask = { random: systemRandom, timers: systemTimers }
    await eventually(async () => {
      await discoverPeers(node.services.dht, [hostile.peerId], ask).catch(() => undefined)
      return (await addressesOf(names[0]!)) > 0
    })
    const counts = await Promise.all(names.map(addressesOf))
    expect(counts.filter((count) => count > 0)).toHaveLength(20)
    expect(Math.max(...counts)).toBe(8)
    // A lookup is limited in the same way.
    const received = new Set<string>()
    const signal = AbortSignal.timeout(60_000)
    const events = node.services.dht.getClosestPeers(systemRandom.bytes(32), { signal })
    try {
      for await (const event of events) {
        if (event.name !== 'PEER_RESPONSE') continue
        for (const { id } of event.closer) received.add(id.toString())
        break
      }
    } catch {
      // The fake peers do not respond.
    }
    expect(received.size).toBeGreaterThan(0)
    expect(received.size).toBeLessThanOrEqual(20)
  })

  it('NET-5 caps the size of a peer store entry that is flooded with fake addresses', async () => {
    const { node, datastore, addressesOf } = await startRawNode()
    const honest = randomNodeId()
    const peer = peerIdFromString(honest)
    // libp2p limits the number of addresses to 100, but not their length.
    const padding = `/tls/sni/${'a'.repeat(250)}`
    for (let i = 0; i < 20; i++) {
      const multiaddrs = Array.from({ length: 8 }, (_, at) => address(8 * i + at).encapsulate(padding))
      await node.peerStore.merge(peer, { multiaddrs }).catch(() => undefined)
    }
    const sizes = [...datastore._all()].map(({ value }) => value.byteLength)
    expect(Math.max(...sizes)).toBeLessThanOrEqual(MAX_PEER_ENTRY_BYTES)
    expect(await addressesOf(honest)).toBe(56)
    // The peer's own addresses replace all of them.
    await node.peerStore.patch(peer, { multiaddrs: [address(1)] })
    expect(await addressesOf(honest)).toBe(1)
  })
})
