import { utf8 } from '../bytes.ts'
import { AskeeError } from '../errors.ts'
import type { Mesh, ProtocolLimits, ProtocolName, TopicName, TopicRules } from '../ports/mesh.ts'
import {
  captureRejection,
  codeOf,
  eventually,
  type MeshTestNetwork,
  setUpSuiteNodes,
  type VitestFunctions,
} from './mesh-nodes.ts'
import { blockTests, recordTests } from './mesh-storage-acceptance.ts'

const ECHO: ProtocolName = '/askee/test/echo/1'
const TOPIC: TopicName = '/askee/topic/test/1'
const SLOW_TOPIC: TopicName = '/askee/topic/slow/1'
const GENEROUS_LIMITS: ProtocolLimits = {
  maxRequestBytes: 300_000,
  maxResponseBytes: 300_000,
  ratePerSecond: 10_000,
  burst: 10_000,
  concurrency: 1000,
}

/**
 * Defines the acceptance tests that every `Mesh` implementation must pass.
 * @param test vitest's functions
 * @param makeNetwork called once for each group of tests
 */
export function defineMeshAcceptanceTests(
  test: VitestFunctions,
  name: string,
  makeNetwork: () => MeshTestNetwork,
): void {
  test.describe(`${name}: requests`, () => requestTests(test, makeNetwork))
  test.describe(`${name}: topics`, () => topicTests(test, makeNetwork))
  test.describe(`${name}: records and closest peers`, () => recordTests(test, makeNetwork))
  test.describe(`${name}: blocks`, () => blockTests(test, makeNetwork))
  test.describe(`${name}: life cycle`, () => lifecycleTests(test, makeNetwork))
}

function requestTests(test: VitestFunctions, makeNetwork: () => MeshTestNetwork): void {
  const { it, expect } = test
  const { nodes, network } = setUpSuiteNodes(test, makeNetwork, 2)
  const pair = (): [Mesh, Mesh] => [nodes[0] as Mesh, nodes[1] as Mesh]

  it('NET-1 passes the authenticated sender to the handler', async () => {
    const [a, b] = pair()
    const stop = b.handle(ECHO, GENEROUS_LIMITS, async ({ from }) => utf8(from))
    expect(await a.request(b.self, ECHO, utf8('who am I?'))).toEqual(utf8(a.self))
    stop()
  })

  it('NET-5 matches each of many concurrent requests with its own response', async () => {
    const [a, b] = pair()
    const stop = b.handle(ECHO, GENEROUS_LIMITS, async ({ body }) => body)
    const bodies = Array.from({ length: 300 }, (_, i) => utf8(`${i} `.repeat(i)))
    const answers = await Promise.all(bodies.map((body) => a.request(b.self, ECHO, body)))
    expect(answers).toEqual(bodies)
    stop()
  })

  it('NET-5 carries empty and large bodies', async () => {
    const [a, b] = pair()
    const stop = b.handle(ECHO, GENEROUS_LIMITS, async ({ body }) => body)
    for (const size of [0, 1, 262, 263, 264, 65_536, 300_000]) {
      const body = new Uint8Array(size).fill(7)
      expect(await a.request(b.self, ECHO, body)).toEqual(body)
    }
    stop()
  })

  it('NET-5 applies the same limits to a request that a node sends to itself', async () => {
    const [a] = pair()
    const stop = a.handle(ECHO, { ...GENEROUS_LIMITS, maxRequestBytes: 4 }, async ({ from }) => utf8(from))
    expect(await a.request(a.self, ECHO, utf8('hi'))).toEqual(utf8(a.self))
    expect(await codeOf(a.request(a.self, ECHO, utf8('too long')))).toBe('mesh/too-large')
    stop()
  })

  it('NET-5 refuses a protocol that has no handler or whose handler was removed', async () => {
    const [a, b] = pair()
    expect(await codeOf(a.request(b.self, ECHO, utf8('x')))).toBe('mesh/unsupported-protocol')
    b.handle(ECHO, GENEROUS_LIMITS, async ({ body }) => body)()
    expect(await codeOf(a.request(b.self, ECHO, utf8('x')))).toBe('mesh/unsupported-protocol')
  })

  it('NET-5 fails with mesh/unreachable for an unknown node or a bad address', async () => {
    const [a] = pair()
    const asked = a.request(network.strangerId(), ECHO, utf8('x'), { timeout: 5000 })
    expect(await codeOf(asked)).toBe('mesh/unreachable')
    expect(await codeOf(a.dial('/ip4/127.0.0.1/tcp/1'))).toBe('mesh/unreachable')
    expect(await codeOf(a.dial('no address'))).toBe('mesh/unreachable')
  })

  it('NET-5 forwards a handler’s error code but hides unexpected errors', async () => {
    const [a, b] = pair()
    const coded = b.handle(ECHO, GENEROUS_LIMITS, async () => {
      throw new AskeeError('consent/missing', 'no token')
    })
    expect(await captureRejection(a.request(b.self, ECHO, utf8('x')))).toEqual({
      code: 'mesh/refused',
      details: { code: 'consent/missing' },
    })
    coded()
    const failing = b.handle(ECHO, GENEROUS_LIMITS, async () => {
      throw new TypeError('secret detail')
    })
    expect(await captureRejection(a.request(b.self, ECHO, utf8('x')))).toEqual({
      code: 'mesh/refused',
      details: { code: 'internal' },
    })
    failing()
  })

  it('NET-5 enforces size limits on requests and responses', async () => {
    const [a, b] = pair()
    const stop = b.handle(
      ECHO,
      { ...GENEROUS_LIMITS, maxRequestBytes: 1000, maxResponseBytes: 2000 },
      async ({ body }) => new Uint8Array((body[0] as number) * 1000),
    )
    const ask = (thousands: number, requestBytes: number, maxResponseBytes: number): Promise<unknown> =>
      a.request(b.self, ECHO, new Uint8Array(requestBytes).fill(thousands), { maxResponseBytes })
    expect(await codeOf(ask(1, 1000, 1000))).toBe('resolved')
    expect(await codeOf(ask(1, 1001, 5000))).toBe('mesh/too-large')
    expect(await codeOf(ask(3, 10, 5000))).toBe('mesh/too-large')
    expect(await codeOf(ask(2, 10, 1999))).toBe('mesh/too-large')
    stop()
  })

  it('NET-5 refuses a peer’s requests only while it is over the rate limit', async () => {
    const [a, b] = pair()
    const limits = { ...GENEROUS_LIMITS, ratePerSecond: 20, burst: 5 }
    const stop = b.handle(ECHO, limits, async ({ body }) => body)
    const codes = await Promise.all(
      Array.from({ length: 15 }, () => codeOf(a.request(b.self, ECHO, utf8('x')))),
    )
    expect(codes.filter((code) => code === 'resolved').length).toBeGreaterThanOrEqual(5)
    expect(codes.filter((code) => code === 'mesh/rate-limited').length).toBeGreaterThanOrEqual(5)
    await eventually(() => a.request(b.self, ECHO, utf8('x')))
    stop()
  })

  it('NET-5 limits a peer’s concurrent requests', async () => {
    const [a, b] = pair()
    const gate = Promise.withResolvers<void>()
    const stop = b.handle(ECHO, { ...GENEROUS_LIMITS, concurrency: 2 }, async ({ body }) => {
      await gate.promise
      return body
    })
    const pending = [a.request(b.self, ECHO, utf8('1')), a.request(b.self, ECHO, utf8('2'))]
    expect(await codeOf(a.request(b.self, ECHO, utf8('3')))).toBe('mesh/rate-limited')
    gate.resolve()
    expect(await Promise.all(pending)).toEqual([utf8('1'), utf8('2')])
    stop()
  })

  it('NET-5 aborts the handler’s signal when a request times out', async () => {
    const [a, b] = pair()
    const aborted = Promise.withResolvers<void>()
    let hasArrived = false
    const stop = b.handle(ECHO, GENEROUS_LIMITS, async ({ signal }) => {
      hasArrived = true
      signal.addEventListener('abort', () => aborted.resolve())
      await aborted.promise
      return new Uint8Array(0)
    })
    // On a busy machine a request can time out before it arrives.
    await eventually(async () => {
      const { code } = await captureRejection(a.request(b.self, ECHO, utf8('x'), { timeout: 100 }))
      expect([code, hasArrived]).toEqual(['mesh/timeout', true])
    })
    await aborted.promise
    stop()
  })

  it('NET-5 aborts the handler’s signal when the caller cancels a request', async () => {
    const [a, b] = pair()
    const started = Promise.withResolvers<void>()
    const aborted = Promise.withResolvers<void>()
    const stop = b.handle(ECHO, GENEROUS_LIMITS, async ({ signal }) => {
      signal.addEventListener('abort', () => aborted.resolve())
      started.resolve()
      await aborted.promise
      return new Uint8Array(0)
    })
    const controller = new AbortController()
    const asked = a.request(b.self, ECHO, utf8('x'), { signal: controller.signal })
    await started.promise
    controller.abort(new AskeeError('test/given-up', 'enough'))
    expect(await codeOf(asked)).toBe('test/given-up')
    await aborted.promise
    expect(await codeOf(a.request(b.self, ECHO, utf8('x'), { signal: controller.signal }))).toBe(
      'test/given-up',
    )
    stop()
  })
}

function topicTests(test: VitestFunctions, makeNetwork: () => MeshTestNetwork): void {
  const { it, expect } = test
  const rules: TopicRules = {
    maxBytes: 100,
    expectedRatePerSecond: 1,
    validate: async ({ body }) => {
      if (body[0] === 0x21) throw new Error('an exclamation mark')
      return body[0] === 0x3f ? 'ignore' : 'accept'
    },
  }
  const validated = new Set<string>()
  const slowRules: TopicRules = {
    ...rules,
    authorRatePerSecond: 0.01,
    authorBurst: 3,
    validate: ({ body }) => {
      validated.add(`${Buffer.from(body)}`)
      return 'accept'
    },
  }
  const topics = new Map<TopicName, TopicRules>().set(TOPIC, rules).set(SLOW_TOPIC, slowRules)
  const { nodes } = setUpSuiteNodes(test, makeNetwork, 3, topics)
  const collect = (node: Mesh): { list: string[]; stop: () => void } => {
    const list: string[] = []
    return {
      list,
      stop: node.subscribe(TOPIC, ({ from, body }) => list.push(`${from} ${Buffer.from(body)}`)),
    }
  }

  it('NET-3 delivers a message once to every subscriber, including its author', async () => {
    const [a, b, c] = nodes as [Mesh, Mesh, Mesh]
    const inboxes = [collect(a), collect(b), collect(c)]
    await eventually(async () => {
      await a.publish(TOPIC, utf8('ready?'))
      return inboxes.every(({ list }) => list.length > 0)
    })
    for (const { list } of inboxes) list.length = 0
    await a.publish(TOPIC, utf8('news'))
    await eventually(() => inboxes.every(({ list }) => list.includes(`${a.self} news`)))
    for (const { list } of inboxes) expect(list.filter((line) => line.endsWith('news'))).toHaveLength(1)
    for (const { stop } of inboxes) stop()
    const remaining = nodes.map(collect)
    await a.publish(TOPIC, utf8('later'))
    await eventually(() => remaining.every(({ list }) => list.includes(`${a.self} later`)))
    for (const { stop } of remaining) stop()
    expect(inboxes.some(({ list }) => list.includes(`${a.self} later`))).toBe(false)
  })

  it('NET-3 refuses topics that were not declared', async () => {
    const [a] = nodes as [Mesh]
    const other: TopicName = '/askee/topic/other/1'
    expect(await codeOf(a.publish(other, utf8('x')))).toBe('mesh/unknown-topic')
    expect(() => a.subscribe(other, () => {})).toThrow(AskeeError)
  })

  it('NET-3 does not publish a message that is rejected, ignored or too large under the topic’s rules', async () => {
    const [a, b] = nodes as [Mesh, Mesh]
    const inbox = collect(b)
    expect(await codeOf(a.publish(TOPIC, utf8('! bad')))).toBe('mesh/refused')
    expect(await codeOf(a.publish(TOPIC, new Uint8Array(101)))).toBe('mesh/too-large')
    await a.publish(TOPIC, utf8('? whatever'))
    await a.publish(TOPIC, utf8('good'))
    await eventually(() => inbox.list.includes(`${a.self} good`))
    // Messages from the previous test may arrive late.
    const own = inbox.list.filter((line) => !/ (ready\?|later)$/.test(line))
    expect(own).toEqual([`${a.self} good`])
    inbox.stop()
  })

  it('NET-3 refuses to publish above the author rate limit, before validation', async () => {
    const [a] = nodes as [Mesh]
    const codes = await Promise.all([0, 1, 2].map(() => codeOf(a.publish(SLOW_TOPIC, utf8('x')))))
    expect(codes).toEqual(['resolved', 'resolved', 'resolved'])
    expect(await codeOf(a.publish(SLOW_TOPIC, utf8('y')))).toBe('mesh/rate-limited')
    expect([...validated]).toEqual(['x'])
    expect(await codeOf(a.publish(TOPIC, utf8('z')))).toBe('resolved')
  })
}

function lifecycleTests(test: VitestFunctions, makeNetwork: () => MeshTestNetwork): void {
  const { it, expect } = test
  const { nodes } = setUpSuiteNodes(test, makeNetwork, 3)

  it('NET-1 a node can be dialled at the address that it reports', async () => {
    const [a, b] = nodes as [Mesh, Mesh]
    expect(b.addresses().length).toBeGreaterThan(0)
    for (const address of b.addresses()) expect(address.endsWith(`/p2p/${b.self}`)).toBe(true)
    expect(await a.dial(b.addresses()[0] as string)).toBe(b.self)
    expect(a.peers()).toContain(b.self)
    expect(a.isConnected(b.self)).toBe(true)
  })

  it('NET-4 reports a lost peer and fails only the requests to that peer', async () => {
    const [a, b, c] = nodes as [Mesh, Mesh, Mesh]
    const events: string[] = []
    const stop = a.onPeer((peer, state) => events.push(`${peer} ${state}`))
    const asked = Promise.withResolvers<void>()
    b.handle(ECHO, GENEROUS_LIMITS, async ({ signal }) => {
      asked.resolve()
      await new Promise((resolve) => signal.addEventListener('abort', resolve))
      return new Uint8Array(0)
    })
    const waiting = captureRejection(a.request(b.self, ECHO, utf8('x')))
    await asked.promise
    await b.stop()
    expect((await waiting).code).toBe('mesh/unreachable')
    await eventually(() => !a.peers().includes(b.self))
    expect(a.isConnected(b.self)).toBe(false)
    expect(events).toContain(`${b.self} disconnected`)
    expect(await codeOf(b.request(a.self, ECHO, utf8('x')))).toBe('mesh/stopped')
    expect(await codeOf(b.publish(TOPIC, utf8('x')))).toBe('mesh/stopped')
    await b.stop()
    c.handle(ECHO, GENEROUS_LIMITS, async ({ body }) => body)
    expect(await a.request(c.self, ECHO, utf8('still here'))).toEqual(utf8('still here'))
    stop()
  })
}
