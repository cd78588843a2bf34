export * from '../src/coordinator/leases/leases.ts'
export { MAX_RESERVATION } from '../src/coordinator/state/timing.ts'
