export * from './deprecated.ts'
export { createFakeProver } from './fake-prover.ts'
