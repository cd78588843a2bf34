// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link PROVING_MEMORY_BYTES}. */
export { PROVING_MEMORY_BYTES as PROVING_BYTES } from './prover.ts'
