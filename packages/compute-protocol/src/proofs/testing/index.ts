export { createFakeProver } from './fake-prover.ts'
