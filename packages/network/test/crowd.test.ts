import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type NodeId, silentLogger, systemRandom, type TopicName, type TopicRules, utf8 } from '@askee/core'
import { eventually, VirtualTime } from '@askee/core/testing'
import { createIdentity } from '@askee/keys'
import type { Libp2pMesh } from '@askee/network'
import type { Libp2p } from '@libp2p/interface'
import { peerIdFromString } from '@libp2p/peer-id'
import { multiaddr } from '@multiformats/multiaddr'
import { describe, expect, it, onTestFinished } from 'vitest'
import { BootstrapPeerTracker } from '../src/bootstrap-peer-tracker.ts'
import { MAX_STORED_PEERS, REDIAL_INTERVAL_MS, TARGET_SPARE_PEERS } from '../src/defaults.ts'
import { PeerEvictionTracker, peerDatastoreKey } from '../src/peer-eviction.ts'
import { PeerManager } from '../src/peer-manager.ts'
import { createTestStorage, randomNodeId } from './nodes.ts'
import { addressOf, startLeaf, startNode } from './started-nodes.ts'

/** More peers than a gossip mesh holds, and than a node keeps as spare peers. */
const CROWD = 24
const TOPIC: TopicName = '/askee/topic/test/1'
const RULES: TopicRules = { maxBytes: 100, expectedRatePerSecond: 1, validate: () => 'accept' }
const FAST = { keepingPeriod: 20, minimumPeers: 0 }

async function times<T>(count: number, create: () => Promise<T>): Promise<T[]> {
  const created: T[] = []
  while (created.length < count) created.push(await create())
  return created
}

describe('a hub', () => {
  it('NET-7 forwards gossip to all of its leaves, and keeps their idle connections', async () => {
    const topics = new Map([[TOPIC, RULES]])
    const hub = await startNode({ ...FAST, topics })
    const events: string[] = []
    hub.onPeer((_, state) => void events.push(state))
    const leaves = await times(2 * CROWD, async () => {
      const leaf = await startLeaf({ topics })
      await leaf.dial(addressOf(hub))
      return leaf
    })
    const received = new Map<string, Set<NodeId>>([
      ['ready', new Set()],
      ['once', new Set()],
    ])
    for (const leaf of leaves)
      leaf.subscribe(TOPIC, ({ body }) => received.get(Buffer.from(body).toString())?.add(leaf.self))
    // The hub's own messages reach every leaf whose subscription it has received.
    await eventually(async () => {
      await hub.publish(TOPIC, utf8('ready'))
      return received.get('ready')?.size === leaves.length
    })
    await leaves[0]?.publish(TOPIC, utf8('once'))
    await eventually(() => received.get('once')?.size === leaves.length)
    expect(events).not.toContain('disconnected')
  })

  it('NET-7 keeps the peer store entries of all connected peers', () => {
    const known = new PeerEvictionTracker(randomNodeId())
    const entries = Array.from({ length: 2 * MAX_STORED_PEERS }, (_, i) => `/peers/${i}`)
    for (const entry of entries) known.setConnected(entry, true)
    expect(entries.flatMap((entry) => known.add(entry))).toEqual([])
    for (const entry of entries) known.setConnected(entry, false)
    known.add(peerDatastoreKey(peerIdFromString(randomNodeId())))
    expect(known.size).toBe(MAX_STORED_PEERS)
  })
})

describe('a volunteer', () => {
  /** Starts a hub and a crowd of nodes that are connected only to it. */
  async function startProject(init: Parameters<typeof startNode>[0] = {}) {
    const hub = await startNode({ minimumPeers: 0, ...init })
    const crowd = await times(CROWD, async () => {
      const node = await startNode({ minimumPeers: 0, keepingPeriod: 200 })
      await node.dial(addressOf(hub))
      return node
    })
    await eventually(() => hub.closestKnown(utf8('key'), CROWD).length === CROWD)
    return { hub, crowd }
  }

  async function joinProject(
    hub: Libp2pMesh,
    init: Parameters<typeof startNode>[0] = {},
  ): Promise<Libp2pMesh> {
    const node = await startNode({ minimumPeers: 0, ...init })
    await node.dial(addressOf(hub))
    await eventually(() => node.closestKnown(utf8('key'), 1).length === 1)
    return node
  }

  it('NET-7 closes the connections of a lookup, except to its pinned and known peers', async () => {
    const { hub, crowd } = await startProject()
    const known = new Set<NodeId>()
    const volunteer = await joinProject(hub, { ...FAST, isKnown: (peer) => known.has(peer) })
    const seen = new Set<NodeId>()
    // The newest connections are closed first, so these would not survive if they were spare.
    volunteer.onPeer((peer) => void (seen.add(peer).size > 16 && known.size < 2 && known.add(peer)))
    // On a busy machine, some queries of one lookup can time out.
    while (known.size < 2) await volunteer.closestPeers(utf8('key'), 20)
    for (const peer of known)
      await volunteer.request(peer, '/askee/test/x/1', utf8('x')).catch(() => undefined)
    await eventually(() => volunteer.peers().length === TARGET_SPARE_PEERS + 3)
    expect(volunteer.peers()).toEqual(expect.arrayContaining([hub.self, ...known]))
    expect(hub.peers()).toHaveLength(crowd.length + 1)
  })

  it('NET-7 dials only the peers that a lookup queries', async () => {
    const { hub } = await startProject()
    const volunteer = await joinProject(hub)
    await volunteer.closestPeers(utf8('key'), 2)
    await volunteer.closestPeers(utf8('key'), 2)
    // The hub's response lists twenty peers.
    expect(volunteer.peers().length).toBeLessThanOrEqual(4)
  })

  it('NET-7 dials only a few of its stored peers after a restart', async () => {
    const directory = await mkdtemp(join(tmpdir(), 'askee-mesh-'))
    onTestFinished(() => rm(directory, { recursive: true, force: true }))
    const [identity, memory] = [createIdentity(systemRandom), createTestStorage(directory)]
    const first = await startNode({ memory, minimumPeers: 0 }, { identity })
    const { hub } = await startProject()
    await first.dial(addressOf(hub))
    await eventually(async () => (await first.closestPeers(utf8('key'), 20)).length === 20)
    await first.stop()
    const second = await startNode({ memory, minimumPeers: 3, keepingPeriod: 100 }, { identity })
    await eventually(() => second.closestKnown(utf8('key'), 20).length >= 3)
    await second.request(hub.self, '/askee/test/x/1', utf8('x')).catch(() => undefined)
    // A dial that is slow to complete, or the lookup of its own id, can add a few.
    expect(second.peers().length).toBeLessThanOrEqual(8)
  })

  it.for([
    { outage: 'the peer', error: 'refused', duration: 360_000, maxGap: 60_000, maxDials: 25 },
    { outage: 'its own line', error: 'timeout', duration: 120_000, maxGap: 15_000, maxDials: 26 },
  ])(
    'NET-7 NET-8 redials its bootstrap peer within $maxGap ms during an outage of $outage',
    async ({ error, duration, maxGap, maxDials }) => {
      const time = new VirtualTime()
      const dials: number[] = []
      const libp2p = {
        getConnections: () => [],
        async dial() {
          dials.push(time.monotonic())
          throw new Error(error)
        },
      } as unknown as Libp2p
      const manager = new PeerManager(
        {
          libp2p,
          clock: time,
          timers: time,
          random: systemRandom,
          logger: silentLogger,
          known: new PeerEvictionTracker(randomNodeId()),
          firstPeers: new BootstrapPeerTracker([], time),
          ping: async () => {},
          discoverPeers: async () => {},
        },
        { bootstrap: [multiaddr('/ip4/127.0.0.1/tcp/1')], minimumPeers: 0, period: REDIAL_INTERVAL_MS },
      )
      manager.start()
      await time.advance(duration)
      await manager.stop()
      const gaps = [...dials.slice(1), time.monotonic()].map((at, i) => at - (dials[i] as number))
      expect(Math.max(...gaps)).toBeLessThan(maxGap)
      expect(dials.length).toBeLessThan(maxDials)
    },
  )
})
