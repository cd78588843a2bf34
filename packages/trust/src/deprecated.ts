// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link ObserverReportMatrix}. */
export type { ObserverReportMatrix as Reports } from './anomaly-detection.ts'
/** @deprecated Use {@link computeAnomalyScores}. */
export { computeAnomalyScores as detect } from './anomaly-detection.ts'
/** @deprecated Use {@link observersPerNode}. */
export { observersPerNode as partnersOf } from './anomaly-detection.ts'
/** @deprecated Use {@link MEDIAN_GROUP_SIZE}. */
export { MEDIAN_GROUP_SIZE as COMMITTEE } from './committees.ts'
/** @deprecated Use {@link ReputationCriterion}. */
export type { ReputationCriterion as Respect } from './evidence.ts'
/** @deprecated Use {@link REPUTATION_CRITERIA}. */
export { REPUTATION_CRITERIA as RESPECTS } from './evidence.ts'
/** @deprecated Use {@link EMPTY_TALLY}. */
export { EMPTY_TALLY as NOTHING } from './evidence.ts'
/** @deprecated Use {@link applyMisbehavior}. */
export { applyMisbehavior as afterFault } from './fault.ts'
/** @deprecated Use {@link ZoneChange}. */
export type { ZoneChange as Change } from './node-table.ts'
/** @deprecated Use {@link ZoneChangeCause}. */
export type { ZoneChangeCause as Cause } from './node-table.ts'
/** @deprecated Use {@link ProofTopicComponents}. */
export type { ProofTopicComponents as ProofTopicParts } from './proofs/exchange.ts'
/** @deprecated Use {@link combineEvidence}. */
export { combineEvidence as together } from './reports/aggregate.ts'
/** @deprecated Use {@link MAX_REPORTED_WEIGHT}. */
export { MAX_REPORTED_WEIGHT as HEARD_AT_MOST } from './reports/aggregate.ts'
/** @deprecated Use {@link aggregateReports}. */
export { aggregateReports as heardOf } from './reports/aggregate.ts'
/** @deprecated Use {@link ReportStore}. */
export type { ReportStore as Library } from './reports/report-store.ts'
/** @deprecated Use {@link successRateLowerBound}. */
export { successRateLowerBound as leastShare } from './reputation.ts'
/** @deprecated Use {@link TrustState}. */
export type { TrustState as Standing } from './trust-state.ts'
/** @deprecated Use {@link applyObservation}. */
export { applyObservation as observed } from './trust-state.ts'
/** @deprecated Use {@link isolateAfterProof}. */
export { isolateAfterProof as proven } from './trust-state.ts'
/** @deprecated Use {@link initialTrustState}. */
export { initialTrustState as newcomer } from './trust-state.ts'
/** @deprecated Use {@link resetAccuracy}. */
export { resetAccuracy as onTrial } from './trust-state.ts'
/** @deprecated Use {@link trustStateAt}. */
export { trustStateAt as standingAt } from './trust-state.ts'
/** @deprecated Use {@link TrustStore}. */
export type { TrustStore as TrustBook } from './trust-store.ts'
/** @deprecated Use {@link TrustStoreComponents}. */
export type { TrustStoreComponents as TrustBookComponents } from './trust-store.ts'
/** @deprecated Use {@link createTrustStore}. */
export { createTrustStore as createTrustBook } from './trust-store.ts'
/** @deprecated Use {@link NEWCOMER_RESULT_THRESHOLD}. */
export { NEWCOMER_RESULT_THRESHOLD as FAMILIAR } from './trust-store.ts'
/** @deprecated Use {@link decayEvidence}. */
export { decayEvidence as decayed } from './evidence.ts'
/** @deprecated Use {@link verifyConflictingReports}. */
export { verifyConflictingReports as verifyTwoReports } from './reports/report.ts'
/** @deprecated Use {@link anomalyScore}. */
export { anomalyScore as anomalyOf } from './zones.ts'
/** @deprecated Use {@link EVIDENCE_HALF_LIFE}. */
export { EVIDENCE_HALF_LIFE as HALF_LIFE } from './evidence.ts'
/** @deprecated Use {@link createEmptyEvidence}. */
export { createEmptyEvidence as noEvidence } from './evidence.ts'
/** @deprecated Use {@link createProofTopicRules}. */
export { createProofTopicRules as proofTopics } from './proofs/exchange.ts'
/** @deprecated Use {@link createReportTopicRules}. */
export { createReportTopicRules as reportTopics } from './reports/exchange.ts'
/** @deprecated Use {@link ProofVerifiers}. */
export type { ProofVerifiers as ProofKinds } from './proofs/proof.ts'
/** @deprecated Use {@link lowerMedianInPlace}. */
export { lowerMedianInPlace as medianOf } from './committees.ts'
/** @deprecated Use {@link GoodBadTally}. */
export type { GoodBadTally as Tally } from './evidence.ts'
/** @deprecated Use {@link NodeMisbehavior}. */
export type { NodeMisbehavior as Fault } from './fault.ts'
/** @deprecated Use {@link ProvenOffender}. */
export type { ProvenOffender as Conviction } from './proofs/proof.ts'
/** @deprecated Use {@link TRUST_ZONES}. */
export { TRUST_ZONES as ZONES } from './zones.ts'
