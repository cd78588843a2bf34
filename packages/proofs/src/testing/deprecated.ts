/** @deprecated Use {@link createFakeProver}. */
export { createFakeProver as createOpenProver } from './fake-prover.ts'
