import { computeResultCommitment } from '@askee/compute-protocol/result'
import type { LeaseId, NodeId } from '@askee/core'
import type { CoordinatorEvent } from '../../src/coordinator/state/events.ts'
import { digestsForOutput, FAKE_DOCUMENT_DIGEST, fakeReceiptsDigest, TEST_COMMITMENT_NONCE } from './votes.ts'

export type AssignedLease = { lease: LeaseId; node: NodeId; task: number }
export type UntimedEvent = CoordinatorEvent extends infer E
  ? E extends unknown
    ? Omit<E, 'now'>
    : never
  : never

export function createCommittedEvent({ lease, node }: AssignedLease, output: string): UntimedEvent {
  const hash = computeResultCommitment(
    digestsForOutput(output).claim,
    Buffer.from(TEST_COMMITMENT_NONCE, 'hex'),
    node,
    lease,
  )
  return { type: 'committed', node, document: FAKE_DOCUMENT_DIGEST, commits: [{ lease, hash }] }
}

export function createRevealedEvent({ lease, node }: AssignedLease, reported: string): UntimedEvent {
  const { output, claim } = digestsForOutput(reported)
  const vote = { output, trap: null, fuel: '5' }
  return {
    type: 'revealed',
    node,
    document: fakeReceiptsDigest(node),
    reveals: [{ lease, vote, claim, nonce: TEST_COMMITMENT_NONCE }],
  }
}
