import { encode, type TopicName, type TopicRules, utf8 } from '@askee/core'
import { eventually } from '@askee/core/testing'
import { afterEach, describe, expect, it } from 'vitest'
import type { Libp2pMesh } from '../src/init.ts'
import { addressTopicRules } from '../src/reach/addresses-topic.ts'
import { createLoopbackNode } from './nodes.ts'

const ASKED: TopicName = '/askee/topic/asked/1'
const OTHER: TopicName = '/askee/topic/other/1'
const stops: (() => unknown)[] = []
afterEach(async () => {
  for (const stop of stops.splice(0).reverse()) await stop()
})

describe('address announcements', () => {
  it('NET-1 a publisher on a topic that expects replies is reachable without a DHT lookup', async () => {
    const rules: TopicRules = {
      maxBytes: 100,
      expectedRatePerSecond: 1,
      answered: true,
      validate: () => 'accept',
    }
    // No node serves the DHT or dials automatically.
    const topics = new Map([
      [ASKED, rules],
      [OTHER, { ...rules, answered: false }],
    ])
    const init = { topics, dht: 'client', minimumPeers: 0 } as const
    const nodes = [0, 1, 2].map(() => createLoopbackNode(init))
    const [author, middle, listener] = nodes as [Libp2pMesh, Libp2pMesh, Libp2pMesh]
    for (const node of nodes) {
      await node.start()
      stops.push(() => node.stop())
    }
    const limits = {
      maxRequestBytes: 10,
      maxResponseBytes: 10,
      ratePerSecond: 100,
      burst: 100,
      concurrency: 5,
    }
    author.handle('/askee/test/1', limits, async () => utf8('here'))
    await middle.dial(author.addresses()[0] as string)
    await middle.dial(listener.addresses()[0] as string)
    await expect(listener.request(author.self, '/askee/test/1', utf8('?'))).rejects.toThrow(
      'cannot be reached',
    )
    let isReceived = false
    listener.subscribe(OTHER, () => {
      isReceived = true
    })
    await eventually(async () => {
      await author.publish(OTHER, utf8('hello'))
      return isReceived
    })
    await author.publish(ASKED, utf8('ask me'))
    await eventually(async () => {
      const answer = await listener.request(author.self, '/askee/test/1', utf8('?')).catch(() => utf8(''))
      return Buffer.from(answer).toString() === 'here'
    })
  })

  it('NET-3 rejects an announcement with no, too many or malformed addresses', async () => {
    const judge = (value: unknown) => async () =>
      addressTopicRules.validate({ from: '' as never, body: encode(value as never) })
    const address = '/ip4/20.0.0.1/tcp/4001'
    expect(await judge({ v: 1, addresses: [address] })()).toBe('accept')
    for (const addresses of [[], Array(9).fill(address), ['x'], [`/${'a'.repeat(300)}`]]) {
      await expect(judge({ v: 1, addresses })()).rejects.toThrow()
    }
  })
})
