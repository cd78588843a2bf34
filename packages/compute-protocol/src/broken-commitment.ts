import { AskeeError, type NodeId, type Timestamp } from '@askee/core'
import { readDocumentSigner } from '@askee/keys'
import { verifyCommitment, verifyReceipts } from './documents.ts'
import { computeResultCommitment, digestOfResultClaim } from './result.ts'

/**
 * Verifies that a node committed to one result of a task and revealed another. A requester cannot trick an honest node into
 * producing this evidence, because an honest node's commitments and receipts are deterministic.
 * @param documents a version 2 commitment and receipts, signed by the same node
 * @returns the signer, and the latest time at which the commitment can have been signed
 * @throws AskeeError `compute/no-proof`, `codec/*`, `signature/*`
 */
export function verifyBrokenCommitment(documents: readonly Uint8Array[]): {
  readonly node: NodeId
  readonly at: Timestamp
} {
  const [first, second] = documents
  if (first === undefined || second === undefined || documents.length !== 2) {
    const message = `expected a commitment and receipts, received ${documents.length} documents`
    throw new AskeeError('compute/no-proof', message)
  }
  const node = readDocumentSigner(first)
  const commitment = verifyCommitment(first, node).value
  const { v, campaign, module, receipts } = verifyReceipts(second, node).value
  if (v !== 1)
    throw new AskeeError('compute/no-proof', 'the results came from checkpoints of other computers')
  if (commitment.v !== 2) {
    throw new AskeeError('compute/no-proof', 'a commitment of version 1 does not name its task')
  }
  const promised = new Map(commitment.commitments.map((one) => [one.lease, one]))
  const isBroken = receipts.some(({ lease, input, output, trap, fuel, nonce }) => {
    const promise = promised.get(lease)
    if (promise?.input !== input || commitment.campaign !== campaign) return false
    const claim = digestOfResultClaim({ module, input, output, trap, fuel })
    return promise.hash !== computeResultCommitment(claim, nonce, node, lease)
  })
  if (!isBroken) throw new AskeeError('compute/no-proof', 'the commitment and the receipts fit together')
  return { node, at: commitment.deadline }
}
