import type { RequestHandler } from '@askee/core'
import { VirtualTime } from '@askee/core/testing'
import { multiaddr } from '@multiformats/multiaddr'
import { expect, it, vi } from 'vitest'
import { PathDiagnosis } from '../src/reach/path-diagnosis.ts'
import { randomNodeId } from './nodes.ts'

it('NET-9 a peer that reports no failed upgrade is not shown as connecting for ever', async () => {
  const [time, peer, setReason] = [new VirtualTime(), randomNodeId(), vi.fn()]
  const remoteAddr = multiaddr(`/p2p/${randomNodeId()}/p2p-circuit/p2p/${peer}`)
  const connection = {
    remotePeer: peer,
    remoteAddr,
    direction: 'inbound',
    status: 'open',
    timeline: { open: time.now() },
  }
  const diagnosis = new PathDiagnosis({
    libp2p: { addEventListener() {}, getConnections: () => [connection] } as never,
    paths: { setReason } as never,
    clock: time,
    request: vi.fn(),
    findObstacle: async () => 'routers',
    isKnown: () => true,
    needsDirect: () => true,
  })
  time.every(5000, () => diagnosis.refresh())
  await time.advance(30_000)
  expect(setReason).not.toHaveBeenCalled()
  await time.advance(60_000)
  expect(setReason).toHaveBeenCalledExactlyOnceWith(peer, 'routers')
})

it.for([
  [true, 'routers'],
  [false, 'connecting'],
] as const)('NET-9 a tentative report from a peer (known: %s) gives %s', async ([isKnown, reason]) => {
  const [from, setReason, handle] = [randomNodeId(), vi.fn(), vi.fn()]
  new PathDiagnosis({
    libp2p: { addEventListener() {} } as never,
    paths: { setReason, get: () => ({ kind: 'signaling' }) } as never,
    clock: new VirtualTime(),
    request: vi.fn(),
    findObstacle: async () => 'routers',
    isKnown: () => isKnown,
    needsDirect: () => true,
  }).open({ handle })
  const handler: RequestHandler = handle.mock.lastCall?.[2]
  await handler({ from, body: Uint8Array.of(0), signal: new AbortController().signal })
  expect(setReason).toHaveBeenCalledExactlyOnceWith(from, reason)
})
