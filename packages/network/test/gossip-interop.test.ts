import { type NodeId, type TopicName, type TopicRules, utf8 } from '@askee/core'
import { eventually } from '@askee/core/testing'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { connectTo, startHostileNode } from './hostile.ts'
import { createLoopbackNode } from './nodes.ts'

const TOPIC: TopicName = '/askee/topic/test/1'
const RULES: TopicRules = { maxBytes: 2000, expectedRatePerSecond: 1, validate: () => 'accept' }
const stops: (() => unknown)[] = []
afterEach(async () => {
  for (const stop of stops.splice(0).reverse()) await stop()
})

describe('gossip with other libp2p implementations', () => {
  it('NET-3 does not lower the score of a peer that advertises a burst of messages by libp2p’s default message ids', async () => {
    const node = createLoopbackNode({ topics: new Map([[TOPIC, RULES]]), minimumPeers: 0 })
    await node.start()
    stops.push(() => node.stop())
    const received = new Set<string>()
    node.subscribe(TOPIC, ({ body }) => received.add(Buffer.from(body).subarray(0, 4).toString()))
    // The peer advertises its cached messages ten times a second and sends them in one RPC of 1.2 MB.
    const offering = { heartbeatInterval: 100, mcacheGossip: 200, mcacheLength: 200 }
    const other = await startHostileNode(undefined, { ...offering, D: 0, Dlo: 0, Dhi: 0, Dout: 0, Dscore: 0 })
    stops.push(() => other.stop())
    other.services.pubsub.subscribe(TOPIC)
    const bodies = Array.from({ length: 1000 }, (_, i) => utf8(String(i).padEnd(1200)))
    for (const body of bodies) await other.services.pubsub.publish(TOPIC, body)
    await connectTo(other, node.addresses()[0] as string)
    await eventually(() => received.size === bodies.length)
    // Allow time for repeated IWANT requests. Unfulfilled ones lower the peer's score after 30 s.
    await new Promise((resolve) => setTimeout(resolve, 3000))
    const { now } = Date
    const later = vi.spyOn(Date, 'now').mockImplementation(() => now() + 60_000)
    stops.push(async () => later.mockRestore())
    await new Promise((resolve) => setTimeout(resolve, 2000))
    expect(node.scoreOf(other.peerId.toString() as NodeId)).toBeGreaterThanOrEqual(0)
    await other.services.pubsub.publish(TOPIC, utf8('late'))
    await eventually(() => received.has('late'))
  })
})
