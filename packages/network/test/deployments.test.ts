import { type NodeId, systemClock, utf8 } from '@askee/core'
import { eventually } from '@askee/core/testing'
import type { Libp2pMesh } from '@askee/network'
import type { Connection } from '@libp2p/interface'
import { multiaddr } from '@multiformats/multiaddr'
import { describe, expect, it } from 'vitest'
import { sharePrivateRange } from '../src/reach/addresses.ts'
import { MAX_LIGHT_CIRCUIT_BYTES } from '../src/reach/defaults.ts'
import { isLightlyUsed } from '../src/reach/limited-relays.ts'
import { addressOf, startNode } from './started-nodes.ts'

const KEY = utf8('key')
/** An agent's defaults, except that nothing leaves loopback. */
const DEFAULTS = { network: 'public', autonat: 'off' } as const

const createRecord = () => ({
  namespace: 'test',
  name: 'a',
  value: KEY,
  sequence: 1,
  expires: systemClock.now() + 1e6,
})
const idsOf = (nodes: readonly Libp2pMesh[]): NodeId[] => nodes.map(({ self }) => self).sort()
const listed = (node: Libp2pMesh): NodeId[] => node.closestKnown(KEY, 20).sort()

describe('a private network without multicast', () => {
  async function join(project: Libp2pMesh, init = {}): Promise<Libp2pMesh> {
    const node = await startNode({ ...DEFAULTS, minimumPeers: 0, ...init })
    await node.dial(addressOf(project))
    await eventually(() => listed(node).includes(project.self) && listed(project).includes(node.self))
    return node
  }

  it('SIM-6 has a DHT, in which a new node finds the others and their records', async () => {
    const project = await startNode({ ...DEFAULTS, minimumPeers: 0 })
    const [owner, other] = [await join(project), await join(project)]
    const record = createRecord()
    await owner.putRecord(record, { quorum: 1 })
    const newcomer = await join(project)
    await expect
      .poll(async () => (await newcomer.closestPeers(KEY, 20)).sort())
      .toEqual(idsOf([project, owner, other]))
    await owner.stop()
    expect((await newcomer.getRecord({ ...record, owner: owner.self }))?.sequence).toBe(1)
  })

  it('NET-9 names the private address of a peer only while that peer is connected', async () => {
    const project = await startNode({ ...DEFAULTS, minimumPeers: 0 })
    const gone = await join(project)
    await gone.stop()
    await eventually(() => project.peers().length === 0)
    const newcomer = await join(project)
    expect(await newcomer.closestPeers(KEY, 20)).toEqual([project.self])
    expect(listed(project)).toContain(gone.self)
    expect(await newcomer.addressesOf?.(gone.self)).toEqual([])
  })

  it('SIM-6 lets nodes without an address, as behind a forwarded port, find each other’s records', async () => {
    const project = await startNode(DEFAULTS)
    const [owner, reader] = [
      await startNode({ ...DEFAULTS, listen: [] }),
      await startNode({ ...DEFAULTS, listen: [] }),
    ]
    for (const node of [owner, reader]) await node.dial(addressOf(project))
    await eventually(() => listed(owner).length + listed(reader).length === 2)
    await owner.putRecord(createRecord(), { quorum: 1 })
    await owner.stop()
    expect((await reader.getRecord({ ...createRecord(), owner: owner.self }))?.sequence).toBe(1)
  })

  it('NET-9 a node with an announced address takes no private address from an inbound peer', async () => {
    const project = await startNode({ ...DEFAULTS, announce: ['/ip4/20.0.0.1/tcp/4001'] })
    const visitor = await startNode(DEFAULTS)
    await visitor.dial(project.addresses().find((at) => at.includes('127.0.0.1')) as string)
    await project.request(visitor.self, '/askee/test/x/1', KEY).catch(() => undefined)
    await eventually(() => listed(visitor).length === 1)
    expect(await project.addressesOf?.(visitor.self)).toEqual([])
  })

  it.for([
    ['/ip4/10.1.0.2', '/ip4/10.2.0.3', true],
    ['/ip4/192.168.1.2', '/ip4/10.8.0.3', false],
    ['/ip4/127.0.0.1', '/ip4/192.168.1.2', false],
    ['/ip4/172.16.0.1', '/ip4/172.99.0.1', false],
    ['/ip6/fd00::1', '/ip6/::1', false],
    ['/dns4/printer', '/dns4/printer', false],
  ] as const)('NET-9 %s and %s share a private range: %s', ([one, other, expected]) => {
    expect(sharePrivateRange(multiaddr(one), multiaddr(other))).toBe(expected)
  })
})

describe('nodes behind a relay', () => {
  it('NET-9 need a direct connection once their circuit has carried much, or if it may carry nothing', () => {
    const limits = { bytes: 1n << 30n }
    const circuit = { limits } as Connection
    expect(isLightlyUsed(circuit)).toBe(true)
    limits.bytes -= BigInt(MAX_LIGHT_CIRCUIT_BYTES)
    expect(isLightlyUsed(circuit)).toBe(false)
    expect(isLightlyUsed({ limits: { bytes: 1n << 17n } } as Connection)).toBe(false)
  })

  async function startHomes(count: number, init = {}) {
    const relay = await startNode({ relayServer: 'on' })
    const homes: Libp2pMesh[] = []
    while (homes.length < count) {
      const home = await startNode({ listen: [], ...init })
      home.setRelays([addressOf(relay)])
      await eventually(async () => (await relay.addressesOf?.(home.self))?.length !== 0)
      homes.push(home)
    }
    await expect.poll(() => listed(relay)).toEqual(idsOf(homes))
    return { relay, homes: homes as [Libp2pMesh, Libp2pMesh, ...Libp2pMesh[]] }
  }

  it('SIM-6 are found by a lookup, which connects only to the closest ones', async () => {
    const { relay, homes } = await startHomes(6)
    const [asker, gone, ...others] = homes
    await gone.stop()
    await expect.poll(() => listed(relay)).not.toContain(gone.self)
    const closest = await asker.closestPeers(KEY, 2)
    expect(new Set(asker.peers())).toEqual(new Set([relay.self, ...closest]))
    const all = await asker.closestPeers(KEY, 20)
    expect(all.toSorted()).toEqual(idsOf([relay, ...others]))
    expect(all.slice(0, 2)).toEqual(closest)
  })

  it('NET-7 stay connected to a dialed peer until they forget it', async () => {
    const { relay, homes } = await startHomes(2, { keepingPeriod: 20 })
    const [asker, other] = homes
    await asker.dial(addressOf(other))
    await other.stop()
    await other.start()
    await expect.poll(() => asker.peers()).toContain(other.self)
    asker.forget?.(other.self)
    await expect.poll(() => asker.peers()).toEqual([relay.self])
    expect(asker.firstPeers?.()).toHaveLength(1)
  })

  it('NET-7 close their idle connections to each other, and keep that to the relay', async () => {
    const { relay, homes } = await startHomes(3, { keepingPeriod: 20 })
    const [asker, other] = homes
    await expect.poll(() => asker.closestPeers(KEY, 20)).toContain(other.self)
    await expect.poll(() => homes.map((home) => home.peers())).toEqual(homes.map(() => [relay.self]))
    expect(asker.wasReleased?.(other.self)).toBe(true)
  })
})
