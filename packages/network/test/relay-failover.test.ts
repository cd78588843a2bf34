import { createServer, connect as dialTCP, type Socket } from 'node:net'
import {
  type Logger,
  type NodeId,
  silentLogger,
  systemTimers,
  type Timers,
  type TopicName,
  type TopicRules,
  utf8,
} from '@askee/core'
import { eventually } from '@askee/core/testing'
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { DIAL_TIMEOUT_MS } from '../src/defaults.ts'
import type { Libp2pMesh, Libp2pMeshComponents, Libp2pMeshInit } from '../src/index.ts'
import { createLoopbackNode } from './nodes.ts'

const ECHO = '/askee/test/echo/1'
const NEWS: TopicName = '/askee/topic/test/1'
const TOPICS = new Map<TopicName, TopicRules>([
  [NEWS, { maxBytes: 9, expectedRatePerSecond: 1, answered: true, validate: () => 'accept' }],
])

/** Real timers, except that delays of `DIAL_TIMEOUT_MS` or more never fire. Otherwise a busy machine could fail a test. */
const timersWithoutDeadlines: Timers = {
  ...systemTimers,
  after: (delay, callback) => (delay >= DIAL_TIMEOUT_MS ? () => {} : systemTimers.after(delay, callback)),
}

/** Starts a TCP proxy in front of a relay, so that a test can stall the relay's traffic. */
async function stallingProxy(address: string) {
  const sockets = new Set<Socket>()
  let isStalled = false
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
      if (isStalled) from.pause()
    }
  })
  await new Promise<void>((done) => server.listen(0, '127.0.0.1', done))
  const { port } = server.address() as { port: number }
  return {
    address: address.replace(/\/tcp\/\d+/, `/tcp/${port}`),
    stall(stalled: boolean) {
      isStalled = stalled
      for (const socket of sockets) stalled ? socket.pause() : socket.resume()
    },
    close() {
      for (const socket of sockets) socket.destroy()
      server.close()
    },
  }
}

describe('a node behind two relays, one of which stalls', () => {
  const stops: (() => unknown)[] = []
  const started = async (
    init: Partial<Libp2pMeshInit>,
    components: Partial<Libp2pMeshComponents> = {},
  ): Promise<Libp2pMesh> => {
    const node = createLoopbackNode(
      { topics: TOPICS, ...init },
      { timers: timersWithoutDeadlines, ...components },
    )
    await node.start()
    stops.push(() => node.stop())
    return node
  }
  let [bad, good, hidden] = [] as unknown as [Libp2pMesh, Libp2pMesh, Libp2pMesh]
  let proxy: Awaited<ReturnType<typeof stallingProxy>>
  const excluded = new Set<NodeId>()
  /** Prefers the stalling relay unless the test has excluded it. */
  const chooseRelays: Libp2pMeshInit['chooseRelays'] = (known, count) => {
    // A count of 1 selects the path to a peer; a count of 2 selects reservations.
    if (count === 1) candidates = known.length
    return [...known]
      .sort((a, b) => Number(b.node === bad.self) - Number(a.node === bad.self))
      .map(({ node }) => node)
      .filter((node) => !excluded.has(node))
      .slice(0, count)
  }
  /** Number of candidate relays in the last selection of a route to a peer. */
  let candidates = 0
  const client = (
    init: Partial<Libp2pMeshInit> = {},
    components: Partial<Libp2pMeshComponents> = {},
  ): Promise<Libp2pMesh> => started({ relayClient: 'on', listen: [], chooseRelays, ...init }, components)
  /** Dials the node behind NAT over the stalling relay. Then waits until `node` also knows the route over the other relay. */
  const dialOver = async (node: Libp2pMesh): Promise<void> => {
    // Retry, because a stall on a busy machine can exceed the dial timeout.
    await eventually(() => node.dial(`${proxy.address}/p2p-circuit/p2p/${hidden.self}`))
    candidates = 0
    await eventually(() => {
      node.reroute()
      return candidates === 2
    })
  }

  beforeAll(async () => {
    ;[bad, good] = await Promise.all([started({ relayServer: 'on' }), started({ relayServer: 'on' })])
    proxy = await stallingProxy(bad.addresses()[0] as string)
    stops.push(() => proxy.close())
    const bootstrap = [proxy.address, good.addresses()[0] as string]
    hidden = await started({ relayClient: 'on', listen: [], bootstrap })
    const limits = { maxRequestBytes: 9, maxResponseBytes: 9, ratePerSecond: 9, burst: 9, concurrency: 9 }
    hidden.handle(ECHO, limits, async ({ body }) => body)
    await eventually(() =>
      [bad, good].every(({ self }) => hidden.addresses().join().includes(`${self}/p2p-circuit`)),
    )
  })
  afterEach(() => proxy.stall(false))
  afterAll(async () => {
    for (const stop of stops.reverse()) await stop()
  })

  it('RTE-3 resends an unanswered request over the other relay only if the request is idempotent', async () => {
    const node = await client()
    await dialOver(node)
    expect(await node.request(hidden.self, ECHO, utf8('x'))).toEqual(utf8('x'))
    proxy.stall(true)
    const once = node.request(hidden.self, ECHO, utf8('once'), { timeout: 4000 })
    const again = node.request(hidden.self, ECHO, utf8('again'), { repeatable: true })
    await expect(once).rejects.toThrow('did not answer')
    expect(await again).toEqual(utf8('again'))
    expect(await node.request(hidden.self, ECHO, utf8('after'))).toEqual(utf8('after'))
  })

  it('RTE-3 fails over to the other relay when a stream does not open', async () => {
    const node = await client()
    await dialOver(node)
    proxy.stall(true)
    expect(await node.request(hidden.self, ECHO, utf8('x'))).toEqual(utf8('x'))
  })

  it('RTE-3 is reached over the other relay through the addresses that it announced by gossip', async () => {
    const node = await client()
    await node.dial(good.addresses()[0] as string)
    await node.dial(proxy.address)
    let received = 0
    node.subscribe(NEWS, () => received++)
    await eventually(async () => {
      await hidden.publish(NEWS, utf8('news'))
      return received > 0
    })
    proxy.stall(true)
    expect(await node.request(hidden.self, ECHO, utf8('x'))).toEqual(utf8('x'))
  })

  it('RTE-3 switches relays immediately when the current one is excluded', async () => {
    const switched = Promise.withResolvers<void>()
    const logger: Logger = {
      ...silentLogger,
      info: (_, message) => message === 'a peer is reached over another relay' && switched.resolve(),
      child: () => logger,
    }
    // The long period ensures that only `reroute` triggers a refresh.
    const node = await client({ keepingPeriod: 600_000 }, { logger })
    await dialOver(node)
    expect(await node.request(hidden.self, ECHO, utf8('x'))).toEqual(utf8('x'))
    expect(node.peers()).not.toContain(good.self)
    excluded.add(bad.self)
    node.reroute()
    await switched.promise
    expect(node.peers()).toContain(good.self)
    proxy.stall(true)
    // This request is not idempotent, so it would never be answered over the stalled relay.
    expect(await node.request(hidden.self, ECHO, utf8('y'))).toEqual(utf8('y'))
  })
})
