import { once } from 'node:events'
import { connect } from 'node:net'
import { type Logger, type NodeId, silentLogger, systemClock, utf8 } from '@askee/core'
import { eventually, VirtualTime } from '@askee/core/testing'
import { GIB } from '@askee/core/units'
import { type Libp2pMesh, resolveConnectionLimit } from '@askee/network'
import { multiaddr } from '@multiformats/multiaddr'
import { describe, expect, it, onTestFinished } from 'vitest'
import { createInboundGate } from '../src/connections/inbound-gate.ts'
import {
  INBOUND_RATE_PER_ADDRESS,
  MAX_INBOUND_HANDSHAKES_OVERLOADED,
  UNRESERVED_INBOUND_HANDSHAKES,
} from '../src/defaults.ts'
import { addressOf, startLeaf, startNode } from './started-nodes.ts'

describe('the connection limit', () => {
  it.each([
    [15.5 * GIB, 524_288, { limit: 10_581, limitedBy: 'memory' }],
    [GIB, 524_288, { limit: 682, limitedBy: 'memory' }],
    [16 * GIB, 4096, { limit: 3072, limitedBy: 'file-descriptors' }],
    [16 * GIB, 1024, { limit: 512, limitedBy: 'file-descriptors' }],
    [512 * GIB, Number.POSITIVE_INFINITY, { limit: 20_000, limitedBy: 'default' }],
  ])('NET-7 follows %d bytes of memory and %d file descriptors', (memoryBytes, fileDescriptors, expected) => {
    expect(resolveConnectionLimit(undefined, { memoryBytes, fileDescriptors })).toEqual(expected)
  })
})

describe('new connections', () => {
  const tcp = (host: string) => multiaddr(`/ip${host.includes(':') ? 6 : 4}/${host}/tcp/1`)

  it('NET-7 admits a classroom behind one address at once, and then limits that address to its rate', async () => {
    const time = new VirtualTime()
    const gate = createInboundGate(time)
    const admitted = (hosts: (i: number) => string): number =>
      Array.from({ length: 1000 }, (_, i) => {
        const end = gate(tcp(hosts(i)))
        end?.()
        return end
      }).filter(Boolean).length
    const classroom = Array.from({ length: 100 }, () => gate(tcp('192.0.2.1')))
    expect(classroom).not.toContain(undefined)
    for (const end of classroom) end?.()
    const { burst, perSecond } = INBOUND_RATE_PER_ADDRESS
    expect(admitted(() => '192.0.2.1')).toBe(burst - 100)
    await time.advance(1000)
    expect(admitted(() => '192.0.2.1')).toBe(perSecond)
    expect(admitted((i) => `2001:db8::${i + 1}`)).toBe(burst)
    expect(admitted((i) => `2001:db8:0:${i + 1}::1`)).toBe(1000)
  })

  it('NET-5 admits other addresses while a few hold their handshakes open', () => {
    const gate = createInboundGate(new VirtualTime())
    for (let i = 0; i < 1000; i++) gate(tcp(`192.0.2.${i % 5}`))
    expect(gate(tcp('192.0.2.1'))).toBeUndefined()
    expect(gate(tcp('192.0.2.200'))).toBeDefined()
  })

  it('NET-7 admits few peers at a time while the node is overloaded', () => {
    let isOverloaded = true
    const gate = createInboundGate(new VirtualTime(), () => isOverloaded)
    const admitted = Array.from({ length: 100 }, (_, i) => gate(tcp(`192.0.2.${i}`))).filter(Boolean)
    expect(admitted).toHaveLength(MAX_INBOUND_HANDSHAKES_OVERLOADED)
    isOverloaded = false
    expect(gate(tcp('192.0.2.200'))).toBeDefined()
  })

  it('NET-7 reports a node with too many pending handshakes as busy', async () => {
    const hub = await startNode()
    const port = Number(addressOf(hub).split('/')[4])
    // An overloaded hub refuses some of the sockets, and may have room again for the leaf.
    await eventually(async () => {
      const leaf = await startLeaf()
      for (let i = 0; i < UNRESERVED_INBOUND_HANDSHAKES; i++) {
        const socket = connect(port, '127.0.0.1').on('error', () => {})
        onTestFinished(() => void socket.destroy())
        await once(socket, 'connect')
      }
      await expect(leaf.dial(addressOf(hub))).rejects.toMatchObject({ details: { cause: 'busy' } })
      return true
    })
  })
})

describe('a full node', () => {
  /** Starts a node with two places. Its clock moves only in `endProbation`. */
  async function startFullNode(init: Parameters<typeof startNode>[0] = {}) {
    const known = new Set<NodeId>()
    const warnings: string[] = []
    let now = 0
    const logger: Logger = {
      ...silentLogger,
      warn: (_: object, text?: string) => void warnings.push(`${text}`),
    }
    const hub = await startNode(
      { maxConnections: 2, minimumPeers: 0, keepingPeriod: 100, isKnown: (peer) => known.has(peer), ...init },
      { logger, clock: { now: systemClock.now, monotonic: () => now } },
    )
    const join = async (isKnown = false, own: Parameters<typeof startLeaf>[0] = {}): Promise<Libp2pMesh> => {
      // With a stopped clock, a leaf that was turned away never retries.
      const leaf = await startLeaf(
        { keepingPeriod: 100, ...own },
        { clock: { ...systemClock, monotonic: () => 0 } },
      )
      if (isKnown) known.add(leaf.self)
      await leaf.dial(addressOf(hub))
      await eventually(() => hub.isConnected(leaf.self) || isTurnedAway(leaf))
      return leaf
    }
    return {
      hub,
      known,
      warnings,
      join,
      endProbation: () => (now += 1000),
    }
  }

  const isTurnedAway = (leaf: Libp2pMesh): boolean =>
    leaf.firstPeers?.().some((peer) => peer.state === 'failed' && peer.cause === 'full') ?? false
  const idsOf = (...nodes: Libp2pMesh[]): NodeId[] => nodes.map(({ self }) => self).sort()

  it('NET-7 gives the place of an idle peer to a newcomer that then offers work', async () => {
    const { hub, known, join, endProbation } = await startFullNode()
    const [worker, idle] = [await join(true), await join()]
    endProbation()
    const volunteer = await join()
    await eventually(() => isTurnedAway(idle))
    known.add(volunteer.self)
    endProbation()
    const late = await join()
    await eventually(() => isTurnedAway(late))
    expect(hub.peers().toSorted()).toEqual(idsOf(worker, volunteer))
  })

  it('NET-7 holds newcomers above its limit until their probation ends', async () => {
    const { hub, known, join, endProbation } = await startFullNode()
    const [volunteer, first, second, worker] = [await join(), await join(), await join(), await join(true)]
    expect(hub.connectionStats()).toMatchObject({ open: 4, refused: 0 })
    known.add(volunteer.self)
    endProbation()
    await eventually(() => isTurnedAway(first) && isTurnedAway(second))
    expect(hub.peers().toSorted()).toEqual(idsOf(worker, volunteer))
  })

  it('NET-7 gives the place of a volunteer that has long been idle only to another volunteer', async () => {
    const dormant = new Set<NodeId>()
    const { hub, known, join, endProbation } = await startFullNode({ isDormant: (peer) => dormant.has(peer) })
    const [first, second] = [await join(true), await join(true)]
    dormant.add(first.self).add(second.self)
    endProbation()
    const [unknown, volunteer] = [await join(), await join()]
    known.add(volunteer.self)
    endProbation()
    await eventually(() => isTurnedAway(unknown) && isTurnedAway(second))
    expect(hub.peers().toSorted()).toEqual(idsOf(first, volunteer))
  })

  it('NET-7 explains a refusal to the volunteer and, once, to its operator', async () => {
    const { hub, warnings, join } = await startFullNode()
    const workers = [await join(true), await join(true)]
    const refused = [await join(true), await join()]
    await eventually(() => refused.every(isTurnedAway))
    expect(refused[0]?.firstPeers?.()).toMatchObject([
      { error: 'the agent there is full', remedy: expect.stringContaining('--max-connections') },
    ])
    const request = refused[0]?.request(hub.self, '/askee/test/x/1', utf8('x'))
    await expect(request).rejects.toThrow('the agent there is full')
    expect(hub.peers().toSorted()).toEqual(idsOf(...workers))
    expect(hub.connectionStats()).toMatchObject({ open: 2, limit: 2, limitedBy: 'option', refused: 2 })
    expect(warnings).toEqual([expect.stringContaining('--max-connections')])
  })

  it('NET-7 admits a volunteer that it turned away once a place is free', async () => {
    const { hub, known, join } = await startFullNode()
    const [leaving] = [await join(true), await join(true)]
    const volunteer = await startLeaf({ keepingPeriod: 50 })
    known.add(volunteer.self)
    await volunteer.dial(addressOf(hub))
    await eventually(() => hub.connectionStats().refused > 0 && !hub.isConnected(volunteer.self))
    await leaving?.stop()
    await eventually(() => hub.isConnected(volunteer.self))
  })

  it('NET-7 prefers the ends of a circuit to an older peer that has only a reservation', async () => {
    const { hub, join, endProbation } = await startFullNode({ relayServer: 'on' })
    const client = { relayClient: 'on' } as const
    const [idle, requester] = [await join(false, client), await join(false, client)]
    await eventually(() => idle.addresses().length > 0 && requester.addresses().length > 0)
    const volunteer = await join(false, client)
    await volunteer.dial(addressOf(requester))
    endProbation()
    await eventually(() => isTurnedAway(idle))
    expect(hub.peers().toSorted()).toEqual(idsOf(requester, volunteer))
  })

  it('NET-7 keeps a requester that returns to a relay whose places all carry circuits', async () => {
    const { hub, join, endProbation } = await startFullNode({ relayServer: 'on' })
    const client = { relayClient: 'on' } as const
    const [first, second] = [await join(false, client), await join(false, client)]
    await eventually(() => first.addresses().length > 0)
    await second.dial(addressOf(first))
    endProbation()
    const requester = await join(false, client)
    await eventually(() => requester.addresses().length > 0)
    await first.dial(addressOf(requester))
    // The second newcomer exceeds the probation places, which shows that the limit was enforced meanwhile.
    const others = [await join(false, client), await join(false, client)]
    await eventually(() => others.some(isTurnedAway))
    expect(isTurnedAway(requester)).toBe(false)
    await second.dial(addressOf(requester))
    await others.find((other) => !isTurnedAway(other))?.dial(addressOf(requester))
    endProbation()
    await eventually(() => hub.peers().length <= 2)
    expect(hub.peers()).toContain(requester.self)
  })
})
