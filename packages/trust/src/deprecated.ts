/** @deprecated Use {@link createTrustStore}. */

/** @deprecated Use {@link ReportMatrix}. */
export type { ReportMatrix as Reports } from './anomaly-detection.ts'
/** @deprecated Use {@link detectAnomalies}. */
/** @deprecated Use {@link observerCount}. */
export { detectAnomalies as detect, observerCount as partnersOf } from './anomaly-detection.ts'
/** @deprecated Use {@link COMMITTEE_SIZE}. */
export { COMMITTEE_SIZE as COMMITTEE } from './committees.ts'
/** @deprecated Use {@link Criterion}. */
export type { Criterion as Respect } from './evidence.ts'
/** @deprecated Use {@link EMPTY_TALLY}. */
/** @deprecated Use {@link CRITERIA}. */
export { CRITERIA as RESPECTS, EMPTY_TALLY as NOTHING } from './evidence.ts'
/** @deprecated Use {@link applyFault}. */
export { applyFault as afterFault } from './fault.ts'
/** @deprecated Use {@link ZoneChangeCause}. */
/** @deprecated Use {@link ZoneChange}. */
export type { ZoneChange as Change, ZoneChangeCause as Cause } from './node-table.ts'
/** @deprecated Use {@link ProofTopicComponents}. */
export type { ProofTopicComponents as ProofTopicParts } from './proofs/exchange.ts'
/** @deprecated Use {@link MAX_REPORTED_WEIGHT}. */
/** @deprecated Use {@link reportedEvidence}. */
/** @deprecated Use {@link combineEvidence}. */
export {
  combineEvidence as together,
  MAX_REPORTED_WEIGHT as HEARD_AT_MOST,
  reportedEvidence as heardOf,
} from './reports/aggregate.ts'
/** @deprecated Use {@link ReportStore}. */
export type { ReportStore as Library } from './reports/report-store.ts'
/** @deprecated Use {@link successRateLowerBound}. */
export { successRateLowerBound as leastShare } from './reputation.ts'
/** @deprecated Use {@link TrustState}. */
export type { TrustState as Standing } from './trust-state.ts'
/** @deprecated Use {@link initialTrustState}. */
/** @deprecated Use {@link applyObservation}. */
/** @deprecated Use {@link resetAccuracy}. */
/** @deprecated Use {@link applyProof}. */
/** @deprecated Use {@link trustStateAt}. */
export {
  applyObservation as observed,
  applyProof as proven,
  initialTrustState as newcomer,
  resetAccuracy as onTrial,
  trustStateAt as standingAt,
} from './trust-state.ts'
/** @deprecated Use {@link TrustStore}. */
/** @deprecated Use {@link TrustStoreComponents}. */
export type { TrustStore as TrustBook, TrustStoreComponents as TrustBookComponents } from './trust-store.ts'
export { createTrustStore as createTrustBook, MIN_FAMILIAR_RESULTS as FAMILIAR } from './trust-store.ts'
