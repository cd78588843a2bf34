export { MAX_HOLD } from '../src/coordinator/state/timing.ts'
export * from '../src/coordinator/verification/refereed-decision.ts'
