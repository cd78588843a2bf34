export { /** @deprecated */ createFakeProver as createOpenProver } from './fake-prover.ts'
