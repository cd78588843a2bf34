import { AskeeError, bytesEqual, decode, digestOf, encode, type NodeId } from '@askee/core'
import { bytesUpTo } from '@askee/core/schemas'
import { z } from 'zod'
import { type SignedCheckpoint, verifyAuditCheckpoint } from '../checkpoint.ts'
import { withErrorCode } from '../errors.ts'
import { verifyConsistency } from '../merkle.ts'
import {
  type ConsistencyClaim,
  MAX_CONSISTENCY_CLAIM_BYTES,
  MAX_WITNESSED_CHECKPOINT_LENGTH,
  verifyConsistencyClaim,
} from './claim.ts'

/** Maximum size of fork evidence: two signed documents and their framing. */
export const MAX_EVIDENCE_BYTES = 16 * 1024

const note = z.string().max(MAX_WITNESSED_CHECKPOINT_LENGTH)
export const evidenceSchema = z.discriminatedUnion('kind', [
  /** Two signed checkpoints with the same log size but different roots. */
  z.strictObject({ v: z.literal(1), kind: z.literal('fork'), kept: note, received: note }),
  /** The log's node signed that a new checkpoint extends the checkpoint `kept`, but its proof is invalid. */
  z.strictObject({
    v: z.literal(1),
    kind: z.literal('false-growth'),
    kept: note,
    claim: bytesUpTo(MAX_CONSISTENCY_CLAIM_BYTES + 256, 'too large'),
  }),
])

/**
 * Proof that a node signed two different histories of its log. The node signed every part of the proof. So anyone can verify the
 * proof without other data, and nobody can build one from an honest log.
 */
export interface ForkEvidence {
  readonly node: NodeId
  readonly log: string
  readonly kind: 'fork' | 'false-growth'
  readonly text: string
  readonly bytes: Uint8Array
}

/** SHA-256 of the evidence, hexadecimal. */
export function evidenceDigest({ bytes }: ForkEvidence): string {
  return digestOf(bytes)
}

/**
 * Builds fork evidence if a claim contradicts a stored checkpoint of the same log. Returns undefined if the two are
 * consistent, or cannot be compared because the claim starts from a different log size.
 * @param kept the stored checkpoint, as a signed note
 */
export function findForkEvidence(kept: string, claim: ConsistencyClaim): ForkEvidence | undefined {
  const before = verifyAuditCheckpoint(kept)
  const { checkpoint } = claim
  if (before.origin !== checkpoint.origin || before.log !== checkpoint.log) return undefined
  if (isFork(before, checkpoint)) {
    return evidenceOf(before, 'fork', encode({ v: 1, kind: 'fork', kept, received: checkpoint.note }))
  }
  if (!isFalseClaim(before, claim)) return undefined
  return evidenceOf(before, 'false-growth', encode({ v: 1, kind: 'false-growth', kept, claim: claim.bytes }))
}

/** Verifies evidence from its bytes alone. @throws AskeeError `audit/evidence` if it is invalid */
export function verifyForkEvidence(bytes: Uint8Array): ForkEvidence {
  const { kept, received, claim } = withErrorCode('audit/evidence', 'not evidence', () => {
    const document = decode(bytes, evidenceSchema, MAX_EVIDENCE_BYTES)
    const kept = verifyAuditCheckpoint(document.kept)
    if (document.kind === 'fork') return { kept, received: verifyAuditCheckpoint(document.received) }
    const claim = verifyConsistencyClaim(document.claim)
    return { kept, received: claim.checkpoint, claim }
  })
  if (kept.origin !== received.origin || kept.log !== received.log) {
    throw invalidEvidence('the two checkpoints belong to different logs')
  }
  const proves = claim === undefined ? isFork(kept, received) : isFalseClaim(kept, claim)
  if (!proves) throw invalidEvidence('the two documents do not contradict each other')
  return evidenceOf(kept, claim === undefined ? 'fork' : 'false-growth', bytes)
}

function isFork(a: SignedCheckpoint, b: SignedCheckpoint): boolean {
  return a.size === b.size && !bytesEqual(a.root, b.root)
}

/** Whether a claim starts at the log size of the stored checkpoint `kept`, but with another root hash or an invalid proof. */
function isFalseClaim(kept: SignedCheckpoint, { from, root, proof, checkpoint }: ConsistencyClaim): boolean {
  if (from !== kept.size) return false
  if (!bytesEqual(root, kept.root)) return true
  return !verifyConsistency(kept.size, kept.root, checkpoint.size, checkpoint.root, proof)
}

function evidenceOf(kept: SignedCheckpoint, kind: ForkEvidence['kind'], bytes: Uint8Array): ForkEvidence {
  const { origin, log, size } = kept
  const text =
    kind === 'fork'
      ? `two histories of ${size} entries were signed`
      : `a false claim to extend the history of ${size} entries was signed`
  return { node: origin, log, kind, text, bytes }
}

function invalidEvidence(why: string): AskeeError {
  return new AskeeError('audit/evidence', `this proves nothing: ${why}`)
}
