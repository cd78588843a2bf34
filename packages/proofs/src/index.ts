/**
 * Zero-knowledge proofs that a node knows a task's answer. The only statement is knowledge of two factors of
 * a number. `statement.ts` and `document.ts` define what is proven; `circuit.ts` proves and verifies it with
 * o1js in a separate process.
 */

export * from './deprecated.ts'
export { MAX_PROOF_DOCUMENT_BYTES, readProofClaim } from './document.ts'
export { FACTORS_PROOF_FEATURE } from './key.ts'
export { createProver, PROVING_MEMORY_BYTES, type Prover } from './prover.ts'
export { type Claim, parseCompositeNumber } from './statement.ts'
