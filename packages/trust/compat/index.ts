export {
  /** @deprecated */ computeAnomalyScores as detect,
  /** @deprecated */ type ObserverReportMatrix as Reports,
  /** @deprecated */ observersPerNode as partnersOf,
} from '../src/anomaly-detection.ts'
export type { /** @deprecated */ TrustStore as TrustBook } from '../src/api.ts'
export {
  /** @deprecated */ lowerMedianInPlace as medianOf,
  /** @deprecated */ MEDIAN_GROUP_SIZE as COMMITTEE,
} from '../src/committees.ts'
export {
  /** @deprecated */ createEmptyEvidence as noEvidence,
  /** @deprecated */ decayEvidence as decayed,
  /** @deprecated */ EMPTY_TALLY as NOTHING,
  /** @deprecated */ EVIDENCE_HALF_LIFE as HALF_LIFE,
  /** @deprecated */ type GoodBadTally as Tally,
  /** @deprecated */ REPUTATION_CRITERIA as RESPECTS,
  /** @deprecated */ type ReputationCriterion as Respect,
} from '../src/evidence.ts'
export {
  /** @deprecated */ applyMisbehavior as afterFault,
  /** @deprecated */ type NodeMisbehavior as Fault,
} from '../src/fault.ts'
export type {
  /** @deprecated */ ZoneChange as Change,
  /** @deprecated */ ZoneChangeCause as Cause,
} from '../src/node-table.ts'
export {
  /** @deprecated */ createProofTopicRules as proofTopics,
  /** @deprecated */ type ProofTopicComponents as ProofTopicParts,
} from '../src/proofs/exchange.ts'
export type {
  /** @deprecated */ ProofVerifiers as ProofKinds,
  /** @deprecated */ ProvenOffender as Conviction,
} from '../src/proofs/proof.ts'
export {
  /** @deprecated */ aggregateReports as heardOf,
  /** @deprecated */ combineEvidence as together,
  /** @deprecated */ MAX_REPORTED_WEIGHT as HEARD_AT_MOST,
} from '../src/reports/aggregate.ts'
export { /** @deprecated */ createReportTopicRules as reportTopics } from '../src/reports/exchange.ts'
export { /** @deprecated */ verifyConflictingReports as verifyTwoReports } from '../src/reports/report.ts'
export type { /** @deprecated */ ReportStore as Library } from '../src/reports/report-store.ts'
export { /** @deprecated */ successRateLowerBound as leastShare } from '../src/reputation.ts'
export {
  /** @deprecated */ applyObservation as observed,
  /** @deprecated */ initialTrustState as newcomer,
  /** @deprecated */ isolateAfterProof as proven,
  /** @deprecated */ resetAccuracy as onTrial,
  /** @deprecated */ type TrustState as Standing,
  /** @deprecated */ trustStateAt as standingAt,
} from '../src/trust-state.ts'
export {
  /** @deprecated */ createTrustStore as createTrustBook,
  /** @deprecated */ NEWCOMER_RESULT_THRESHOLD as FAMILIAR,
  /** @deprecated */ type TrustStoreComponents as TrustBookComponents,
} from '../src/trust-store.ts'
export {
  /** @deprecated */ anomalyScore as anomalyOf,
  /** @deprecated */ TRUST_ZONES as ZONES,
} from '../src/zones.ts'
