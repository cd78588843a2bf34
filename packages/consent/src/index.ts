/**
 * Layer 4: a volunteer's consents. This package has the consent tokens, which anyone can verify offline. It manages their
 * life cycle and history, spreads revocations across the mesh, and provides the gate that all work must pass.
 */

export type { ConsentErrorCode } from './errors.ts'
export * from './gate.ts'
export { diffTerms, intersectTerms, listLoweredTerms, type TermDifference } from './intersect.ts'
export type { ConsentHistory, HistoryEntry, HistoryEventType } from './life/history.ts'
export { type ConsentInventory, createConsentInventory, type ErasureResult } from './life/inventory.ts'
export { findLastChoice } from './life/last-choice.ts'
export type { ConsentClause } from './life/lines.ts'
export * from './life/manifest.ts'
export type * from './life/registry.ts'
export type { ConsentAction, ConsentEffect, ConsentPhase, ConsentState } from './life/state.ts'
export { createTableAuditSink } from './life/table-audit-sink.ts'
export { digestOfConsentText, renderConsentText } from './life/text.ts'
export { createConsentRegistry } from './life/volunteer-registry.ts'
export * from './revocation/exchange.ts'
export * from './revocation/lookup.ts'
export { createRevocationStore, type RevocationStore } from './revocation/store.ts'
export { CONSENT_PROTOCOLS, createConsentTopicRules, REVOCATION_TOPIC } from './revocation/topic.ts'
export * from './revocation/verifier.ts'
export {
  type ConsentChoices,
  type ConsentPermissions,
  type ConsentTerms,
  DATA_CATEGORIES,
  type DataCategory,
  TASK_KINDS,
  type TaskKind,
} from './terms.ts'
export type { ConsentClaims } from './token/claims.ts'
export { type ConsentGrant, grantConsent, type SignedConsent } from './token/grant.ts'
export { assertConsentCoversWork } from './token/scope.ts'
export {
  type ExpectedTokenParties,
  inspectToken,
  type VerifiedConsent,
  verifyConsent,
} from './token/verify.ts'
