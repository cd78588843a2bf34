import { type NodeId, type TopicName, type TopicRules, utf8 } from '@askee/core'
import { eventually } from '@askee/core/testing'
import { multiaddr } from '@multiformats/multiaddr'
import { afterEach, describe, expect, it } from 'vitest'
import { gossipMessageId } from '../src/gossip-service.ts'
import type { Libp2pMesh } from '../src/init.ts'
import { splitIntoBatches } from '../src/patches/gossip-interop.ts'
import { GRAYLIST_SCORE, getScoreDecayFactor, peerScoreOptions, topicScoreParams } from '../src/scoring.ts'
import { connectTo, startHostileNode, waitForDelivery, waitForSubscriber } from './hostile.ts'
import { createLoopbackNode } from './nodes.ts'

const TOPIC: TopicName = '/askee/topic/test/1'
const stops: (() => unknown)[] = []
afterEach(async () => {
  for (const stop of stops.splice(0).reverse()) await stop()
})

function rules(change: Partial<TopicRules> = {}): TopicRules {
  return {
    maxBytes: 1000,
    expectedRatePerSecond: 1,
    validate: ({ body }) => {
      if (body[0] === 0x21) throw new Error('invalid')
      return 'accept'
    },
    ...change,
  }
}

describe('gossip against hostile peers', () => {
  it('NET-3 lowers the score of a peer that sends invalid messages until it is graylisted', async () => {
    const node = createLoopbackNode({ topics: new Map([[TOPIC, rules()]]) })
    await node.start()
    stops.push(() => node.stop())
    const hostile = await startHostileNode()
    stops.push(() => hostile.stop())
    const id = hostile.peerId.toString() as NodeId
    const received: string[] = []
    node.subscribe(TOPIC, ({ body }) => received.push(Buffer.from(body).toString()))
    hostile.services.pubsub.subscribe(TOPIC)
    await connectTo(hostile, node.addresses()[0] as string)
    await eventually(async () => {
      await hostile.services.pubsub.publish(TOPIC, utf8('valid'))
      return received.includes('valid')
    })
    const before = node.scoreOf(id)
    await hostile.services.pubsub.publish(TOPIC, utf8('! one'))
    await eventually(() => node.scoreOf(id) < before)
    const afterOne = node.scoreOf(id)
    expect(afterOne).toBeGreaterThan(GRAYLIST_SCORE)
    // A message over the topic's size limit is penalized like one that fails validation.
    await hostile.services.pubsub.publish(TOPIC, new Uint8Array(1001))
    await eventually(() => node.scoreOf(id) < afterOne)
    for (let i = 0; i < 4; i++) await hostile.services.pubsub.publish(TOPIC, utf8(`! ${i}`))
    await eventually(() => node.scoreOf(id) < GRAYLIST_SCORE)
    received.length = 0
    await hostile.services.pubsub.publish(TOPIC, utf8('valid again'))
    await waitForDelivery(hostile, node.self)
    expect(received).toEqual([])
  })

  it('TRU-6 prunes a quarantined peer from the mesh, but still receives its messages', async () => {
    let isQuarantined = false
    const excluded = { has: () => isQuarantined, onAdded: () => () => {} }
    const node = createLoopbackNode({ topics: new Map([[TOPIC, rules()]]), excluded })
    await node.start()
    const peer = await startHostileNode()
    stops.push(
      () => node.stop(),
      () => peer.stop(),
    )
    const { pubsub } = peer.services
    const received = new Promise((resolve) => node.subscribe(TOPIC, resolve))
    const next = (event: 'gossipsub:graft' | 'gossipsub:prune') =>
      new Promise((resolve) => pubsub.addEventListener(event, resolve))
    const [grafted, pruned] = [next('gossipsub:graft'), next('gossipsub:prune')]
    pubsub.subscribe(TOPIC)
    await connectTo(peer, node.addresses()[0] as string)
    await grafted
    isQuarantined = true
    await pruned
    await pubsub.publish(TOPIC, utf8('revocation'))
    expect(await received).toMatchObject({ from: peer.peerId.toString() })
  })

  it('NET-3 drops messages over an author’s rate limit before validation, with no penalty', async () => {
    let judged = 0
    const strict = rules({
      authorRatePerSecond: 0.01,
      authorBurst: 5,
      validate: () => {
        judged++
        return 'accept'
      },
    })
    const node = createLoopbackNode({ topics: new Map([[TOPIC, strict]]) })
    await node.start()
    stops.push(() => node.stop())
    const [loud, quiet] = [await startHostileNode(), await startHostileNode()]
    stops.push(
      () => loud.stop(),
      () => quiet.stop(),
    )
    const received: string[] = []
    node.subscribe(TOPIC, ({ body }) => received.push(Buffer.from(body).toString()))
    for (const each of [loud, quiet]) {
      each.services.pubsub.subscribe(TOPIC)
      await connectTo(each, node.addresses()[0] as string)
    }
    for (const each of [loud, quiet]) await waitForSubscriber(each, TOPIC)
    for (let i = 0; i < 40; i++) await loud.services.pubsub.publish(TOPIC, utf8(`loud ${i}`))
    await quiet.services.pubsub.publish(TOPIC, utf8('quiet'))
    await eventually(() => received.includes('quiet') && received.length >= 6)
    await waitForDelivery(loud, node.self)
    expect(received.filter((text) => text.startsWith('loud'))).toHaveLength(5)
    expect(judged).toBe(6)
    expect(node.scoreOf(loud.peerId.toString() as NodeId)).toBeGreaterThanOrEqual(0)
  })

  it('NET-3 RTE-3 delivers a message through another peer when an intermediate node ignores the message', async () => {
    const middleRules = rules({ validate: async ({ body }) => (body[0] === 0x3f ? 'ignore' : 'accept') })
    const [a, middle, c] = [rules(), middleRules, rules()].map((own) =>
      createLoopbackNode({ topics: new Map([[TOPIC, own]]), minimumPeers: 0 }),
    ) as [
      ReturnType<typeof createLoopbackNode>,
      ReturnType<typeof createLoopbackNode>,
      ReturnType<typeof createLoopbackNode>,
    ]
    await Promise.all([a.start(), middle.start(), c.start()])
    stops.push(
      () => a.stop(),
      () => middle.stop(),
      () => c.stop(),
    )
    await a.dial(middle.addresses()[0] as string)
    await c.dial(middle.addresses()[0] as string)
    const received: string[] = []
    c.subscribe(TOPIC, ({ from, body }) => received.push(`${from} ${Buffer.from(body)}`))
    await eventually(async () => {
      await a.publish(TOPIC, utf8('hello'))
      return received.includes(`${a.self} hello`)
    })
    expect(c.peers()).not.toContain(a.self)
    await a.publish(TOPIC, utf8('? not this'))
    await a.publish(TOPIC, utf8('but this'))
    await eventually(() => received.includes(`${a.self} but this`))
    expect(received).not.toContain(`${a.self} ? not this`)
    // An ignored message carries no penalty.
    expect(middle.scoreOf(a.self)).toBeGreaterThanOrEqual(0)
    // A second path delivers what one peer withholds.
    const beside = createLoopbackNode({ topics: new Map([[TOPIC, rules()]]), minimumPeers: 0 })
    await beside.start()
    stops.push(() => beside.stop())
    for (const end of [a, c]) await end.dial(beside.addresses()[0] as string)
    await eventually(async () => {
      await a.publish(TOPIC, utf8('? this too'))
      return received.includes(`${a.self} ? this too`)
    })
    expect(c.peers()).not.toContain(a.self)
  })
})

// gossip-interop.test.ts covers peers that use other message ids.
describe('gossip bursts', () => {
  it('NET-3 delivers a burst of 1,000 messages through an intermediate node without penalizing either peer', async () => {
    const topics = new Map([[TOPIC, rules({ maxBytes: 2000 })]])
    const [first, middle, last] = [0, 1, 2].map(() => createLoopbackNode({ topics, minimumPeers: 0 })) as [
      Libp2pMesh,
      Libp2pMesh,
      Libp2pMesh,
    ]
    for (const node of [first, middle, last]) {
      await node.start()
      stops.push(() => node.stop())
    }
    const received = new Set<string>()
    last.subscribe(TOPIC, ({ body }) => received.add(Buffer.from(body).toString().trim()))
    await middle.dial(first.addresses()[0] as string)
    await middle.dial(last.addresses()[0] as string)
    await eventually(async () => {
      await first.publish(TOPIC, utf8('before'))
      return received.has('before')
    })
    await Promise.all(
      Array.from({ length: 1000 }, (_, i) => first.publish(TOPIC, utf8(String(i).padEnd(1200)))),
    )
    await eventually(() => received.size === 1001)
    expect(middle.scoreOf(first.self)).toBeGreaterThanOrEqual(0)
    expect(last.scoreOf(middle.self)).toBeGreaterThanOrEqual(0)
    await first.publish(TOPIC, utf8('after'))
    await eventually(() => received.has('after'))
  })

  it('NET-3 splits a large RPC into batches that other implementations accept', () => {
    const message = (bytes: number) => ({ data: new Uint8Array(bytes) })
    const messages = [...Array.from({ length: 100 }, () => message(1200)), message(65_536), message(1)]
    const pieces = splitIntoBatches(messages)
    expect(pieces.flat()).toEqual(messages)
    expect(pieces).toHaveLength(5)
    for (const piece of pieces) {
      const bytes = piece.reduce((sum, { data }) => sum + data.byteLength + 300, 0)
      expect(bytes).toBeLessThanOrEqual(65_536 + 1024)
    }
    expect(splitIntoBatches([])).toEqual([])
  })
})

describe('gossip streams', () => {
  it('NET-4 reopens gossip streams on another connection when the first one is lost', async () => {
    const node = createLoopbackNode({
      topics: new Map([[TOPIC, rules()]]),
      minimumPeers: 0,
      keepingPeriod: 100,
    })
    await node.start()
    stops.push(() => node.stop())
    const other = await startHostileNode()
    stops.push(() => other.stop())
    const received: string[] = []
    other.services.pubsub.subscribe(TOPIC)
    other.services.pubsub.addEventListener('message', ({ detail }) =>
      received.push(Buffer.from(detail.data).toString()),
    )
    const address = multiaddr(node.addresses()[0] as string)
    const first = await other.dial(address)
    const isReceived = (text: string) =>
      eventually(async () => {
        await node.publish(TOPIC, utf8(text))
        return received.includes(text)
      })
    await isReceived('over the first')
    await other.dial(address, { force: true })
    // Wait for identify to finish on the second connection, so that no other event would open a stream.
    await new Promise((resolve) => setTimeout(resolve, 1000))
    first.abort(new Error('lost'))
    await isReceived('over the second')
  })
})

describe('scoring', () => {
  const topics = new Map<TopicName, TopicRules>([
    [TOPIC, rules({ expectedRatePerSecond: 10 })],
    ['/askee/topic/quiet/1', rules({ expectedRatePerSecond: 0.001 })],
  ])

  it('NET-3 graylists even a top-scoring peer for five invalid messages, but not for one', () => {
    const { scoreParams, scoreThresholds } = peerScoreOptions(topics)
    for (const topic of topics.values()) {
      const params = topicScoreParams(topic, topics.size)
      const penalty = (count: number): number =>
        (params.invalidMessageDeliveriesWeight as number) * count ** 2
      expect(penalty(5) + (scoreParams.topicScoreCap as number)).toBeLessThan(
        scoreThresholds.graylistThreshold as number,
      )
      expect(penalty(1)).toBeGreaterThan(scoreThresholds.gossipThreshold as number)
    }
  })

  it('NET-3 gives busy and quiet topics the same maximum score', () => {
    const [busy, quiet] = [...topics.values()].map((topic) => topicScoreParams(topic, topics.size))
    for (const params of [busy, quiet]) {
      const priority =
        (params!.firstMessageDeliveriesWeight as number) * (params!.firstMessageDeliveriesCap as number) +
        (params!.timeInMeshWeight as number) * (params!.timeInMeshCap as number)
      expect(priority).toBeCloseTo(10 / topics.size)
      expect(params!.meshMessageDeliveriesWeight).toBe(0)
    }
    expect(busy!.firstMessageDeliveriesCap as number).toBeGreaterThan(
      quiet!.firstMessageDeliveriesCap as number,
    )
  })

  it('NET-3 decays a score counter to zero within the configured time', () => {
    expect(getScoreDecayFactor(600) ** 60).toBeCloseTo(0.01)
  })

  it('NET-3 derives the message id from the topic, author, sequence number and data', () => {
    const id = gossipMessageId('t', utf8('from'), utf8('seqno'), utf8('data'))
    expect(id.byteLength).toBe(20)
    expect(gossipMessageId('t', utf8('from'), utf8('seqno'), utf8('datb'))).not.toEqual(id)
    expect(gossipMessageId('t', utf8('from'), utf8('seqnp'), utf8('data'))).not.toEqual(id)
  })

  it('NET-3 rejects topic rules whose size limit exceeds the gossip maximum', () => {
    expect(() => createLoopbackNode({ topics: new Map([[TOPIC, rules({ maxBytes: 65_537 })]]) })).toThrow(
      /65536/,
    )
  })
})
