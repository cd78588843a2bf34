// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link createFakeProver}. */
export { createFakeProver as createOpenProver } from './fake-prover.ts'
