// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link PROVING_MEMORY_BYTES}. */
export { PROVING_MEMORY_BYTES as PROVING_BYTES } from './prover.ts'
/** @deprecated Use {@link readProofClaim}. */
export { readProofClaim as claimOf } from './document.ts'
/** @deprecated Use {@link MAX_PROOF_DOCUMENT_BYTES}. */
export { MAX_PROOF_DOCUMENT_BYTES as MAX_ANSWER_BYTES } from './document.ts'
/** @deprecated Use {@link parseCompositeNumber}. */
export { parseCompositeNumber as numberOf } from './statement.ts'
/** @deprecated Use {@link FACTORS_PROOF_FEATURE}. */
export { FACTORS_PROOF_FEATURE as FACTORS_STATEMENT } from './key.ts'
/** @deprecated Use {@link ProofClaim}. */
export type { ProofClaim as Claim } from './statement.ts'
