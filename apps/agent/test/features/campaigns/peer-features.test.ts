import { AskeeError, type NodeId } from '@askee/core'
import { expect, it, vi } from 'vitest'
import { createLargeOutputProbe } from '../../../src/features/campaigns/peer-features.ts'

it('CMP-9 allows large outputs once the last older peer is updated, and asks a current peer only once', async () => {
  const codes = new Map([
    ['new', 'compute/not-offered'],
    ['old', 'mesh/unsupported-protocol'],
  ])
  const request = vi.fn((peer: NodeId) => Promise.reject(new AskeeError(codes.get(peer) ?? '', '')))
  const probe = createLargeOutputProbe({ peers: () => [...codes.keys()] as NodeId[], request })
  expect(await probe()).toBe(false)
  codes.set('old', 'compute/not-offered')
  expect(await probe()).toBe(true)
  expect(request.mock.calls.map(([peer]) => peer)).toEqual(['new', 'old', 'old'])
})
