import { sha256, systemClock, systemRandom, utf8 } from '@askee/core'
import { eventually } from '@askee/core/testing'
import { createIdentity } from '@askee/keys'
import { publicKeyFromRaw } from '@libp2p/crypto/keys'
import type { PeerId } from '@libp2p/interface'
import { peerIdFromPublicKey } from '@libp2p/peer-id'
import { multiaddr } from '@multiformats/multiaddr'
import { MemoryDatastore } from 'datastore-core'
import { expect, it, onTestFinished } from 'vitest'
import { dropDepartedPeers } from '../src/closest-peers.ts'
import { MAX_DEPARTED_DHT_PEERS } from '../src/defaults.ts'
import { createLibp2pNode } from '../src/libp2p-node.ts'
import { getRoutingTable } from '../src/patches/dht-discovery.ts'

const PEERS = Array.from({ length: 1500 }, (_, i) =>
  peerIdFromPublicKey(publicKeyFromRaw(sha256(utf8(`peer ${i}`)))),
)

/** Starts a relay at which all peers arrive at once. They have no connections, so the table's check of them is replaced. */
async function startCrowdedRelay() {
  const node = await createLibp2pNode(
    {
      identity: createIdentity(systemRandom),
      clock: systemClock,
      datastore: new MemoryDatastore(),
      gater: {},
      topics: new Map(),
      onMulticast() {},
    },
    { network: 'local', listen: [], mdns: 'off', relayServer: 'on', maxConnections: 2000, topics: new Map() },
  )
  await node.start()
  onTestFinished(() => node.stop())
  const table = getRoutingTable(node.services.dht)
  const internals = table as unknown as {
    readonly size: number
    readonly kb: { verify(): Promise<boolean> }
    readonly routingTableUpdateQueue: { onIdle(): Promise<void> }
    queueRoutingTableUpdate(peer: PeerId): void
  }
  internals.kb.verify = async () => true
  for (const peer of PEERS) internals.queueRoutingTableUpdate(peer)
  await internals.routingTableUpdateQueue.onIdle()
  return { node, table, size: () => internals.size }
}

it("SIM-6 a relay returns the closest of more peers than kad-dht's default table holds", async () => {
  const { table, size } = await startCrowdedRelay()
  expect(size()).toBe(PEERS.length)
  const toNumber = (bytes: Uint8Array): bigint => BigInt(`0x${Buffer.from(bytes).toString('hex')}`)
  const contacts = PEERS.map((peer) => ({ peer, id: toNumber(sha256(peer.toMultihash().bytes)) }))
  for (let i = 0; i < 20; i++) {
    const key = sha256(utf8(`key ${i}`))
    const target = toNumber(key)
    const [asker, ...closest] = contacts
      .toSorted((a, b) => ((a.id ^ target) < (b.id ^ target) ? -1 : 1))
      .slice(0, 21)
      .map(({ peer }) => peer)
    const options = { count: 20, exclude: [asker] }
    expect(table.closestPeers(key, options).map(String)).toEqual(closest.map(String))
  }
})

it("NET-5 a relay's table retains only the peers that left last", async () => {
  const { node, table, size } = await startCrowdedRelay()
  dropDepartedPeers(node.services.dht, { libp2p: node })
  for (const peer of PEERS) {
    await node.peerStore.merge(peer, { multiaddrs: [multiaddr('/ip4/127.0.0.1/tcp/1')] })
    node.dispatchEvent(new CustomEvent('peer:disconnect', { detail: peer }))
  }
  await eventually(() => size() === MAX_DEPARTED_DHT_PEERS)
  const listed = table.closestPeers(new Uint8Array(32), { count: PEERS.length }).map(String)
  expect(new Set(listed)).toEqual(new Set(PEERS.slice(-MAX_DEPARTED_DHT_PEERS).map(String)))
})
