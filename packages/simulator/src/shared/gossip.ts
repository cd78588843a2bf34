import type { Milliseconds } from '@askee/core'
import type { SimulatedNetwork } from './network.ts'
import { EventQueue } from './queue.ts'
import type { SeededRandom } from './random.ts'

/** The gossip fan-out. This and the heartbeat interval are gossipsub's defaults. */
const PEERS = 6
const HEARTBEAT: Milliseconds = 1000
/** Timeout for a message that a partition delays. */
const TIMEOUT: Milliseconds = 1_800_000

/**
 * Simulates gossip of one message. Each node forwards it to a few peers at once, and nodes that missed it learn of it
 * from a peer's heartbeat.
 * @param regions the region of each online node
 * @returns the time until the last node has it, or infinity on timeout
 */
export function simulateGossipDuration(
  regions: Uint8Array,
  network: SimulatedNetwork,
  random: SeededRandom,
  begin: Milliseconds,
): Milliseconds {
  const receivedAt = new Float64Array(regions.length).fill(Number.POSITIVE_INFINITY)
  const queue = new EventQueue()
  let known = 0
  let last = begin
  const drain = (until: Milliseconds): void => {
    while (queue.next(until)) {
      const { at, subject: node } = queue
      if ((receivedAt[node] as number) < Number.POSITIVE_INFINITY) continue
      receivedAt[node] = at
      last = at
      known++
      for (let i = 0; i < PEERS; i++) {
        const peer = random.below(regions.length)
        if (receivedAt[peer] !== Number.POSITIVE_INFINITY) continue
        const delay = network.delay(regions[node] as number, regions[peer] as number, at, random)
        if (delay !== null) queue.add(at + delay, 0, peer)
      }
    }
  }
  queue.add(begin, 0, random.below(regions.length))
  for (let now = begin + HEARTBEAT; known < regions.length && now < begin + TIMEOUT; now += HEARTBEAT) {
    drain(now)
    if (known === regions.length) break
    for (const [node, at] of receivedAt.entries()) {
      if (at !== Number.POSITIVE_INFINITY) continue
      const peer = random.below(regions.length)
      if (receivedAt[peer] === Number.POSITIVE_INFINITY) continue
      const there = network.delay(regions[peer] as number, regions[node] as number, now, random)
      const back = network.delay(regions[node] as number, regions[peer] as number, now, random)
      // Three messages: the announcement, the request and the delivery.
      if (there !== null && back !== null) queue.add(now + 2 * there + back, 0, node)
    }
  }
  return known < regions.length ? Number.POSITIVE_INFINITY : last - begin
}
