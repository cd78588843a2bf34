export { MAX_HOLD } from '../coordinator/state/timing.ts'
export * from '../coordinator/verification/refereed-decision.ts'
