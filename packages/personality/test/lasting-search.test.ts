import { silentLogger, systemRandom } from '@askee/core'
import { VirtualTime } from '@askee/core/testing'
import { expect, it } from 'vitest'
import { findLastingFragment } from '../src/lasting/search.ts'
import { toNodeId } from './support.ts'

/** Searches at the addresses of the given peers, none of which answers. */
async function search(peers: readonly string[], connected: readonly string[]) {
  const time = new VirtualTime()
  const dialed: string[] = []
  const forgotten: string[] = []
  const mesh = {
    self: 'self',
    peers: () => connected,
    async dial(address: string) {
      dialed.push(address)
      throw new Error('nobody answers')
    },
    forget: (peer: string) => forgotten.push(peer),
    closestKnown: () => [],
    closestPeers: async () => [],
    request: async () => new Uint8Array(0),
  }
  const result = await findLastingFragment(
    { mesh, clock: time, timers: time, random: systemRandom, logger: silentLogger } as never,
    { seed: systemRandom.bytes(32), addresses: peers.map((peer) => `/p2p/relay/p2p-circuit/p2p/${peer}`) },
    [toNodeId('project')],
    new AbortController().signal,
  )
  return { result, dialed: dialed.map((address) => address.split('/').at(-1)), forgotten }
}

it('PER-8 a search does not dial this node, and forgets the unreachable peers that only the code names', async () => {
  expect(await search(['self', 'project', 'friend', 'holder'], ['friend'])).toEqual({
    result: undefined,
    dialed: ['project', 'friend', 'holder'],
    forgotten: ['holder'],
  })
})

it('PER-8 a search reports that it has reached no computer', async () => {
  expect((await search(['holder'], [])).result).toBe('unreachable')
})
