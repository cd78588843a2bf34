import { createServer, connect as dialTCP, type Socket } from 'node:net'
import { type NodeId, type TopicName, type TopicRules, utf8 } from '@askee/core'
import { eventually } from '@askee/core/testing'
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import type { Libp2pMesh, Libp2pMeshInit } from '../src/index.ts'
import { loopbackNode } from './nodes.ts'

const ECHO = '/askee/test/echo/1'
const NEWS: TopicName = '/askee/topic/test/1'
const TOPICS = new Map<TopicName, TopicRules>([
  [NEWS, { maxBytes: 9, expectedRatePerSecond: 1, answered: true, validate: () => 'accept' }],
])

/** The line of a relay, which can keep back everything that goes over it. */
async function lineTo(address: string) {
  const sockets = new Set<Socket>()
  let isHeld = false
  const server = createServer((inner) => {
    const outer = dialTCP(Number(address.split('/')[4]), '127.0.0.1')
    for (const [from, to] of [
      [inner, outer],
      [outer, inner],
    ] as const) {
      sockets.add(from)
      from.on('data', (bytes) => to.write(bytes))
      from.on('error', () => to.destroy())
      from.on('close', () => to.destroy())
      if (isHeld) from.pause()
    }
  })
  await new Promise<void>((done) => server.listen(0, '127.0.0.1', done))
  const { port } = server.address() as { port: number }
  return {
    address: address.replace(/\/tcp\/\d+/, `/tcp/${port}`),
    hold(held: boolean) {
      isHeld = held
      for (const socket of sockets) held ? socket.pause() : socket.resume()
    },
    close() {
      for (const socket of sockets) socket.destroy()
      server.close()
    },
  }
}

describe('a node behind two relays of which one keeps everything back', () => {
  const stops: (() => unknown)[] = []
  const started = async (init: Partial<Libp2pMeshInit>): Promise<Libp2pMesh> => {
    const node = loopbackNode({ topics: TOPICS, ...init })
    await node.start()
    stops.push(() => node.stop())
    return node
  }
  let [bad, good, hidden] = [] as unknown as [Libp2pMesh, Libp2pMesh, Libp2pMesh]
  let line: Awaited<ReturnType<typeof lineTo>>
  const stopped = new Set<NodeId>()
  /** The bad one first, as long as nobody knows better. */
  const chooseRelays: Libp2pMeshInit['chooseRelays'] = (known, count) => {
    // One is chosen for the way to a peer, and two to be reached over.
    if (count === 1) ways = known.length
    return [...known]
      .sort((a, b) => Number(b.node === bad.self) - Number(a.node === bad.self))
      .map(({ node }) => node)
      .filter((node) => !stopped.has(node))
      .slice(0, count)
  }
  /** From which the last choice was made. */
  let ways = 0
  const asker = (init: Partial<Libp2pMeshInit> = {}): Promise<Libp2pMesh> =>
    started({ relayClient: 'on', listen: [], chooseRelays, ...init })
  /** Reaches the hidden node over the bad relay, and waits until it has told the way over the good one. */
  const dialOver = async (node: Libp2pMesh): Promise<void> => {
    // Given up after seconds, which a busy machine may stand still.
    await eventually(() => node.dial(`${line.address}/p2p-circuit/p2p/${hidden.self}`))
    ways = 0
    await eventually(() => {
      node.reroute()
      return ways === 2
    })
  }

  beforeAll(async () => {
    ;[bad, good] = await Promise.all([started({ relayServer: 'on' }), started({ relayServer: 'on' })])
    line = await lineTo(bad.addresses()[0] as string)
    stops.push(() => line.close())
    const bootstrap = [line.address, good.addresses()[0] as string]
    hidden = await started({ relayClient: 'on', listen: [], bootstrap })
    const limits = { maxRequestBytes: 9, maxResponseBytes: 9, ratePerSecond: 9, burst: 9, concurrency: 9 }
    hidden.handle(ECHO, limits, async ({ body }) => body)
    await eventually(() =>
      [bad, good].every(({ self }) => hidden.addresses().join().includes(`${self}/p2p-circuit`)),
    )
  })
  afterEach(() => line.hold(false))
  afterAll(async () => {
    for (const stop of stops.reverse()) await stop()
  })

  it('RTE-3 is asked over the other one, too, when no answer comes', async () => {
    const node = await asker()
    await dialOver(node)
    expect(await node.request(hidden.self, ECHO, utf8('x'))).toEqual(utf8('x'))
    line.hold(true)
    const once = node.request(hidden.self, ECHO, utf8('once'), { timeout: 4000 })
    const again = node.request(hidden.self, ECHO, utf8('again'), { timeout: 20_000, repeatable: true })
    await expect(once).rejects.toThrow('did not answer')
    expect(await again).toEqual(utf8('again'))
    expect(await node.request(hidden.self, ECHO, utf8('after'))).toEqual(utf8('after'))
  })

  it('RTE-3 is asked over the other one when no stream opens over this one', async () => {
    const node = await asker()
    await dialOver(node)
    line.hold(true)
    expect(await node.request(hidden.self, ECHO, utf8('x'), { timeout: 20_000 })).toEqual(utf8('x'))
  })

  it('RTE-3 is found over the other one by who hears of it', async () => {
    const node = await asker()
    await node.dial(good.addresses()[0] as string)
    await node.dial(line.address)
    let heard = 0
    node.subscribe(NEWS, () => heard++)
    await eventually(async () => {
      await hidden.publish(NEWS, utf8('news'))
      return heard > 0
    })
    line.hold(true)
    expect(await node.request(hidden.self, ECHO, utf8('x'), { timeout: 20_000 })).toEqual(utf8('x'))
  })

  it('RTE-3 is reached over the other one at once when this one is not to be used any more', async () => {
    // It looks again for no other reason than that it is told to.
    const node = await asker({ keepingPeriod: 600_000 })
    await dialOver(node)
    expect(await node.request(hidden.self, ECHO, utf8('x'))).toEqual(utf8('x'))
    expect(node.peers()).not.toContain(good.self)
    stopped.add(bad.self)
    node.reroute()
    await eventually(() => node.peers().includes(good.self))
    line.hold(true)
    // Over this one it would wait in vain: it is asked once.
    expect(await node.request(hidden.self, ECHO, utf8('y'))).toEqual(utf8('y'))
  })
})
