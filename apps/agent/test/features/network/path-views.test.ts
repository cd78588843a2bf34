import type { NodeId } from '@askee/core'
import type { PeerPath } from '@askee/network'
import { expect, it } from 'vitest'
import { createPathFilter, summarizePaths } from '../../../src/features/network/path-views.ts'

const relay = 'relay' as NodeId
const PATHS: PeerPath[] = [
  { node: relay, kind: 'direct', reason: 'public-address' },
  { node: 'slow' as NodeId, kind: 'relayed', relay, reason: 'routers' },
  { node: 'new' as NodeId, kind: 'signaling', relay, reason: 'connecting' },
  { node: 'other' as NodeId, kind: 'signaling', relay, reason: 'routers' },
  { node: 'project' as NodeId, kind: 'signaling', relay, reason: 'no-stun' },
]

it('NET-9 lists the worst paths first', () => {
  expect(summarizePaths(PATHS, 4, () => true).paths?.map(({ node }) => node)).toEqual([
    'new',
    'other',
    'project',
    'slow',
  ])
})

it('NET-9 reports a needed peer as blocked once its direct connection has failed', () => {
  expect(summarizePaths(PATHS, 0, (peer) => peer !== 'other').blockedPeers).toMatchObject({
    count: 1,
    example: { node: 'project', remedy: expect.stringContaining('STUN') },
  })
})

it('NET-9 a volunteer needs a path only to a project that it has agreed to', () => {
  const peers = ['agreed', 'unanswered', 'other'] as NodeId[]
  const consents = peers
    .slice(0, 2)
    .map((requester) => ({ live: requester === 'agreed', manifest: { requester } }))
  expect(peers.filter(createPathFilter(consents, false))).toEqual(['agreed'])
  expect(peers.filter(createPathFilter(consents, true))).toEqual(peers)
})
