export * from '../../compat/testing.ts'
export { createFakeProver } from './fake-prover.ts'
