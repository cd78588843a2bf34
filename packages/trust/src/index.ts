/**
 * Decides which nodes to trust. Pure functions turn observations of a node into a reputation and one of four
 * zones. The trust store persists this node's own observations.
 */

export { computeAnomalyScores, observerCount, type ReportMatrix } from './anomaly-detection.ts'
export { MEDIAN_GROUP_SIZE, medianOf, robustMedian } from './committees.ts'
export * from './deprecated.ts'
export {
  CRITERIA,
  type Criterion,
  createEmptyEvidence,
  decayEvidence,
  EMPTY_TALLY,
  EVIDENCE_HALF_LIFE,
  type Evidence,
  type Observation,
  type Tally,
  withObservation,
} from './evidence.ts'
export { applyFault, type Fault } from './fault.ts'
export type { KnownNode, ZoneChange, ZoneChangeCause } from './node-table.ts'
export {
  createProofExchange,
  createProofTopicRules,
  PROOFS_TOPIC,
  type ProofExchange,
  type ProofTopicComponents,
} from './proofs/exchange.ts'
export type { Conviction, Proof, ProofVerifiers } from './proofs/proof.ts'
export { aggregateReports, combineEvidence, MAX_REPORTED_WEIGHT } from './reports/aggregate.ts'
export { createReportExchange, createReportTopicRules, type ReportExchange } from './reports/exchange.ts'
export { type Report, verifyConflictingReports } from './reports/report.ts'
export type { ReportStore } from './reports/report-store.ts'
export {
  reputationOf,
  successRateLowerBound,
  wilsonLowerBound,
  zeroIfNewcomerReputation,
} from './reputation.ts'
export { TRUST_MIGRATIONS } from './schema.ts'
export {
  applyObservation,
  applyProof,
  initialTrustState,
  mayWork,
  resetAccuracy,
  type TrustState,
  trustStateAt,
} from './trust-state.ts'
export {
  createMemoryTrustStore,
  createTrustStore,
  NEWCOMER_RESULT_THRESHOLD,
  type TrustRecords,
  type TrustStore,
  type TrustStoreComponents,
} from './trust-store.ts'
export { anomalyScore, nextZone, ZONES, type Zone } from './zones.ts'
