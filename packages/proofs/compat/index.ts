export {
  /** @deprecated */ MAX_PROOF_DOCUMENT_BYTES as MAX_ANSWER_BYTES,
  /** @deprecated */ readProofClaim as claimOf,
} from '../src/document.ts'
export { /** @deprecated */ FACTORS_PROOF_FEATURE as FACTORS_STATEMENT } from '../src/key.ts'
export { /** @deprecated */ PROVING_MEMORY_BYTES as PROVING_BYTES } from '../src/prover.ts'
export {
  /** @deprecated */ type ProofClaim as Claim,
  /** @deprecated */ parseCompositeNumber as numberOf,
} from '../src/statement.ts'
