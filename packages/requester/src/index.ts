/** The researcher's side: it coordinates its own jobs, and decides each task by a vote, with itself as the referee. */

export { closeAdmission } from './admission/close.ts'
export type * from './api.ts'
export type { RequesterComponents } from './components.ts'
export {
  classifyLeaseLoss,
  type LeaseLossCategory,
  observationForLostLease,
} from './coordinator/state/blame.ts'
export { type CoordinatorPolicy, DEFAULT_COORDINATOR_POLICY } from './coordinator/state/state.ts'
export { type RequesterInit, refereeCpusOf } from './init.ts'
export { createRequester } from './requester.ts'
export { storeImage } from './transfers/shared-image.ts'
export type { ReputationSource } from './volunteers/reputation.ts'
export * from './volunteers/trust-wiring.ts'
