import { systemClock } from '@askee/core'
import type { GossipSub } from '@libp2p/gossipsub'
import { expect, it } from 'vitest'
import { patchGossipForCrowds } from '../src/patches/gossip-crowds.ts'

it('NET-7 gossip heartbeats examine all subscribers in turn, and hide none from other code', async () => {
  const subscribers = new Set(Array.from({ length: 250 }, (_, i) => `peer-${i}`))
  const examined: string[][] = []
  const pubsub = {
    topics: new Map([['topic', subscribers]]),
    backoff: new Map(),
    addEventListener() {},
    selectPeersToForward() {},
    createOutboundStream() {},
    async heartbeat() {
      examined.push([...(this.topics.get('topic') ?? [])])
    },
  }
  patchGossipForCrowds(pubsub as unknown as GossipSub, systemClock)
  for (let i = 0; i < 3; i++) {
    const finished = pubsub.heartbeat()
    expect(pubsub.topics.get('topic')).toBe(subscribers)
    await finished
  }
  expect(examined.map(({ length }) => length)).toEqual([100, 100, 100])
  expect(new Set(examined.flat())).toEqual(subscribers)
})
