export * from '../coordinator/leases/leases.ts'
export { MAX_RESERVATION } from '../coordinator/state/timing.ts'
