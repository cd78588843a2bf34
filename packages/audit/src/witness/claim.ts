import { AskeeError } from '@askee/core'
import { exactBytes } from '@askee/core/schemas'
import { type Identity, signDocument, verifyDocument } from '@askee/keys'
import { z } from 'zod'
import { type SignedCheckpoint, verifyAuditCheckpoint } from '../checkpoint.ts'
import { withErrorCode } from '../errors.ts'
import { type Hash, MAX_PROOF_HASHES } from '../merkle.ts'

const DOMAIN = 'askee/audit/growth/1'
/**
 * Maximum length of a signed checkpoint that a witness accepts, enough for about twenty signatures. It bounds the
 * verification work and disk space that a peer can cause.
 */
export const MAX_WITNESSED_CHECKPOINT_LENGTH = 4_096
export const MAX_CONSISTENCY_CLAIM_BYTES = 8 * 1024

const hash = exactBytes(32, 'expected 32 bytes')

export const claimSchema = z.strictObject({
  note: z.string().max(MAX_WITNESSED_CHECKPOINT_LENGTH),
  /** The log size at which the proof starts. The sender assumes that the witness last cosigned this size; 0 means never. */
  from: z.int().min(0),
  /** The log's Merkle root at size `from`. */
  root: hash,
  /** Consistency proof from size `from` to this checkpoint. */
  proof: z.array(hash).max(MAX_PROOF_HASHES),
})

/**
 * A node's signed claim that a checkpoint extends an earlier state of the node's log. The signature covers the consistency proof
 * too. So an invalid proof is evidence against the node, which cannot claim that the proof was changed in transit.
 */
export interface ConsistencyClaim {
  readonly checkpoint: SignedCheckpoint
  readonly from: number
  readonly root: Hash
  readonly proof: readonly Hash[]
  readonly bytes: Uint8Array
}

export function signConsistencyClaim(
  node: Identity,
  claim: { note: string; from: number; root: Hash; proof: readonly Hash[] },
): Uint8Array {
  return signDocument(node, DOMAIN, claim)
}

/**
 * Parses a claim and verifies that the owner of the log signed it.
 * @throws AskeeError `audit/claim`, `audit/checkpoint`, `audit/signature`, `audit/origin`
 */
export function verifyConsistencyClaim(bytes: Uint8Array): ConsistencyClaim {
  const { signer, value } = withErrorCode('audit/claim', 'not a signed growth claim', () =>
    verifyDocument(bytes, DOMAIN, claimSchema, { maxBytes: MAX_CONSISTENCY_CLAIM_BYTES }),
  )
  const checkpoint = verifyAuditCheckpoint(value.note)
  if (checkpoint.origin !== signer) {
    throw new AskeeError('audit/origin', `${signer} signed a claim about the log of ${checkpoint.origin}`)
  }
  const { from, root, proof } = value
  return { checkpoint, from, root, proof, bytes }
}
