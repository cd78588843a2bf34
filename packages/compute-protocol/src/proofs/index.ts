/**
 * Zero-knowledge proofs that a node knows a task's answer. Only one statement can be proven: that the node knows two factors of a
 * number. `statement.ts` and `document.ts` define that statement. `circuit.ts` creates and verifies the proofs with o1js, in a
 * separate process.
 */

export { MAX_PROOF_DOCUMENT_BYTES, readProofClaim } from './document.ts'
export { FACTORS_PROOF_FEATURE } from './key.ts'
export { createProver, PROVING_MEMORY_BYTES, type Prover } from './prover.ts'
export { type ProofClaim, parseCompositeNumber } from './statement.ts'
