import type { GossipSub } from '@libp2p/gossipsub'
import { expect, it, vi } from 'vitest'
import { limitGossipControl } from '../src/patches/gossip-control.ts'

it('passes gossipsub one GRAFT and PRUNE per topic, with a backoff of at most an hour', () => {
  const handleControlMessage = vi.fn()
  const pubsub = { handleControlMessage }
  limitGossipControl(pubsub as unknown as GossipSub)
  const [graft, usual, ihave] = [{ topicID: 'a' }, { topicID: 'b', backoff: 300 }, [{ topicID: 'a' }]]
  const prune = [usual, ...Array(5000).fill({ topicID: 'a', backoff: 2 ** 40 })]
  pubsub.handleControlMessage('peer', { ihave, graft: Array(5000).fill(graft), prune })
  expect(handleControlMessage).toHaveBeenCalledWith('peer', {
    ihave,
    graft: [graft],
    prune: [usual, { topicID: 'a', backoff: 3600 }],
  })
})
