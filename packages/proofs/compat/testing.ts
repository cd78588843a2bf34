export { /** @deprecated */ createFakeProver as createOpenProver } from '../src/testing/fake-prover.ts'
