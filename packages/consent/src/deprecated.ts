// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link ConsentEndNotifier}. */
export type { ConsentEndNotifier as ConsentEndings } from './gate.ts'
/** @deprecated Use {@link ConsentUseRecorder}. */
export type { ConsentUseRecorder as ConsentUses } from './gate.ts'
/** @deprecated Use {@link RevocationNotifier}. */
export type { RevocationNotifier as RevocationNews } from './gate.ts'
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
/** @deprecated Use {@link EndedTokensNotice}. */
export type { EndedTokensNotice as EndedConsents } from './gate.ts'
/** @deprecated Use {@link ConsentRegistryComponents}. */
export type { ConsentRegistryComponents as RegistryComponents } from './life/registry.ts'
/** @deprecated Use {@link digestOfConsentText}. */
export { digestOfConsentText as textDigest } from './life/text.ts'
/** @deprecated Use {@link RevocationExchangeComponents}. */
export type { RevocationExchangeComponents as ExchangeComponents } from './revocation/exchange.ts'
/** @deprecated Use {@link RevocationExchangeInit}. */
export type { RevocationExchangeInit as ExchangeInit } from './revocation/exchange.ts'
/** @deprecated Use {@link RevocationLookupComponents}. */
export type { RevocationLookupComponents as LookupComponents } from './revocation/lookup.ts'
/** @deprecated Use {@link StatusListSource}. */
export type { StatusListSource as StatusSource } from './revocation/verifier.ts'
/** @deprecated Use {@link TokenVerifierComponents}. */
export type { TokenVerifierComponents as VerifierComponents } from './revocation/verifier.ts'
/** @deprecated Use {@link deriveNarrowerToken}. */
export { deriveNarrowerToken as attenuateConsent } from './token/grant.ts'
/** @deprecated Use {@link assertConsentCoversWork}. */
export { assertConsentCoversWork as checkScope } from './token/scope.ts'
