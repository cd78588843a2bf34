// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link ConsentEndEvents}. */
export type { ConsentEndEvents as ConsentEndings } from './gate.ts'
/** @deprecated Use {@link ConsentUseRecorder}. */
export type { ConsentUseRecorder as ConsentUses } from './gate.ts'
/** @deprecated Use {@link RevocationEvents}. */
export type { RevocationEvents as RevocationNews } from './gate.ts'
/** @deprecated Use {@link WorkRequest}. */
export type { WorkRequest as ConsentQuestion } from './gate.ts'
/** @deprecated Use {@link intersectTerms}. */
export { intersectTerms as meet } from './intersect.ts'
/** @deprecated Use {@link HistoryEventType}. */
export type { HistoryEventType as HistoryAct } from './life/history.ts'
/** @deprecated Use {@link ConsentInventory}. */
export type { ConsentInventory as ConsentHoldings } from './life/inventory.ts'
/** @deprecated Use {@link ErasureResult}. */
export type { ErasureResult as Erased } from './life/inventory.ts'
/** @deprecated Use {@link createConsentInventory}. */
export { createConsentInventory as createConsentHoldings } from './life/inventory.ts'
/** @deprecated Use {@link RevocationStore}. */
export type { RevocationStore as RevocationBook } from './revocation/store.ts'
/** @deprecated Use {@link createRevocationStore}. */
export { createRevocationStore as createRevocationBook } from './revocation/store.ts'
/** @deprecated Use {@link diffTerms}. */
export { diffTerms as differences } from './intersect.ts'
/** @deprecated Use {@link resolveAcceptedTextDigest}. */
export { resolveAcceptedTextDigest as agreedDigest } from './life/text.ts'
/** @deprecated Use {@link ExpectedTokenParties}. */
export type { ExpectedTokenParties as ExpectedConsent } from './token/verify.ts'
/** @deprecated Use {@link createConsentTopicRules}. */
export { createConsentTopicRules as consentTopics } from './revocation/topic.ts'
