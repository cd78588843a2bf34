import { AskeeError, decode, encode, type NodeId, type Timestamp } from '@askee/core'
import { z } from 'zod'

/** Maximum size of an encoded proof, which must fit in one gossip message. */
export const MAX_PROOF_BYTES = 62 * 1024
const MAX_DOCUMENTS = 4

export const proofSchema = z.strictObject({
  v: z.literal(1),
  kind: z.string().regex(/^[a-z][a-z-]{0,31}$/),
  documents: z.array(z.instanceof(Uint8Array)).min(1).max(MAX_DOCUMENTS),
})

/** The node that a proof convicts, and the latest time at which that node can have signed the incriminating documents. */
export interface ProvenOffender {
  readonly node: NodeId
  readonly at: Timestamp
}

/**
 * A verifier for each kind of proof. A verifier uses only the documents, and throws an AskeeError if they
 * prove nothing. It must accept only documents that no honest node can be tricked into signing.
 */
export type ProofVerifiers = Readonly<Record<string, (documents: readonly Uint8Array[]) => ProvenOffender>>

/** A verified proof that a node signed contradictory documents. */
export interface Proof extends ProvenOffender {
  readonly kind: string
  /** The wire encoding. */
  readonly bytes: Uint8Array
}

export function encodeProof(kind: string, documents: readonly Uint8Array[]): Uint8Array {
  return encode({ v: 1, kind, documents: [...documents] })
}

/**
 * Decodes and verifies a proof.
 * @throws AskeeError `trust/unknown-proof` for a kind from a newer version, `codec/*`, or the verifier's error
 */
export function decodeAndVerifyProof(bytes: Uint8Array, kinds: ProofVerifiers): Proof {
  const { kind, documents } = decode(bytes, proofSchema, MAX_PROOF_BYTES)
  const verify = Object.hasOwn(kinds, kind) ? kinds[kind] : undefined
  if (verify === undefined)
    throw new AskeeError('trust/unknown-proof', `proofs of the kind ${kind} are not known here`)
  return { ...verify(documents), kind, bytes }
}
