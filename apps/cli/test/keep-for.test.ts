import { isPrivateHost } from '@askee/agent'
import { expect, it } from 'vitest'
import { mostReachableAddress } from '../src/commands/recovery/index.ts'

it('REC-1 askee recovery keep-for suggests the most widely reachable of this node’s addresses', () => {
  const addresses = [
    '/ip4/127.0.0.1/tcp/4001/p2p/A',
    '/ip4/192.168.1.5/tcp/4001/p2p/A',
    '/ip4/9.9.9.9/tcp/4001/p2p/R/p2p-circuit/p2p/A',
    '/ip6/2a00::5/tcp/4001/p2p/A',
  ]
  const best = (count: number) => mostReachableAddress(addresses.slice(0, count), isPrivateHost)
  expect([4, 3, 2, 1].map(best)).toEqual(addresses.toReversed())
  expect(best(0)).toBeUndefined()
})
