import { systemClock, systemTimers } from '@askee/core'
import { expect, it, vi } from 'vitest'
import { dialAddress } from '../src/dial-address.ts'
import type { DialProgressOptions } from '../src/dial-deadline.ts'

const PEER = '12D3KooWDpJ7As7BWAwRMfu1VU2WCqNjvq387JEYKDBj4kx6nXTN'

it('NET-4 dials an address again if libp2p has joined a dial that failed without trying it', async () => {
  const dial = vi
    .fn(async (_: unknown, _options: DialProgressOptions) => ({ remotePeer: PEER }))
    .mockImplementationOnce(async (_, { onProgress }) => {
      onProgress(new CustomEvent('dial-queue:already-in-dial-queue') as never)
      throw new Error('The dial request has no valid addresses')
    })
  const components = {
    libp2p: { dial },
    trusted: { addAddress: vi.fn() },
    firstPeers: { succeeded: vi.fn(), failed: vi.fn() },
    peerManager: { pin: vi.fn() },
    clock: systemClock,
    timers: systemTimers,
  }
  const address = `/dns4/lab.example/tcp/4001/p2p/${PEER}`
  expect(await dialAddress(components as never, address, undefined)).toBe(PEER)
  expect(dial.mock.calls.map(([target]) => String(target))).toEqual([address, address])
})
