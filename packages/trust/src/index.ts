/**
 * Decides which nodes to trust. Pure functions turn observations of a node into a reputation and one of four
 * zones. The trust store persists this node's own observations.
 */

export type { CampaignTrustStore, TrustStore } from './api.ts'
export { lowerMedianInPlace } from './committees.ts'
export {
  createEmptyEvidence,
  decayEvidence,
  EMPTY_TALLY,
  EVIDENCE_HALF_LIFE,
  type Evidence,
  type GoodBadTally,
  type Observation,
  REPUTATION_CRITERIA,
  type ReputationCriterion,
  withObservation,
} from './evidence.ts'
export { applyMisbehavior, type NodeMisbehavior } from './fault.ts'
export type { KnownNode, ZoneChange, ZoneChangeCause } from './node-table.ts'
export {
  createNoticeExchange,
  createNoticeTopicRules,
  NOTICES_TOPIC,
  type NoticeExchange,
} from './notices/exchange.ts'
export { createIssuerNames } from './notices/issuer-names.ts'
export { VolunteerWarnings } from './notices/warnings.ts'
export { REQUIRED_AUDITS } from './probation.ts'
export {
  createProofExchange,
  createProofTopicRules,
  PROOFS_TOPIC,
  type ProofExchange,
  type ProofTopicComponents,
} from './proofs/exchange.ts'
export type { Proof, ProofVerifiers, ProvenOffender } from './proofs/proof.ts'
export { aggregateReports, combineEvidence, MAX_REPORTED_WEIGHT } from './reports/aggregate.ts'
export {
  createReportExchange,
  createReportTopicRules,
  REPORTS_TOPIC,
  type ReportExchange,
} from './reports/exchange.ts'
export { type Report, verifyConflictingReports } from './reports/report.ts'
export type { ReportStore } from './reports/report-store.ts'
export * from './reputation.ts'
export type { Restriction } from './restriction.ts'
export {
  applyObservation,
  initialTrustState,
  isolateAfterProof,
  mayWork,
  resetAccuracy,
  SUSPICION_PERIOD,
  type TrustState,
  trustStateAt,
} from './trust-state.ts'
export * from './trust-store.ts'
export type { VolunteerRecord, VolunteerTable } from './volunteer-table.ts'
export { anomalyScore, nextZone, TRUST_ZONES, type Zone } from './zones.ts'
