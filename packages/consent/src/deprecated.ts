export type {
  /** @deprecated */ ConsentEndNotifier as ConsentEndings,
  /** @deprecated */ ConsentUseRecorder as ConsentUses,
  /** @deprecated */ EndedTokensNotice as EndedConsents,
  /** @deprecated */ RevocationNotifier as RevocationNews,
  /** @deprecated */ WorkRequest as ConsentQuestion,
} from './gate.ts'
export {
  /** @deprecated */ diffTerms as differences,
  /** @deprecated */ intersectTerms as meet,
} from './intersect.ts'
export type { /** @deprecated */ HistoryEventType as HistoryAct } from './life/history.ts'
export {
  /** @deprecated */ type ConsentInventory as ConsentHoldings,
  /** @deprecated */ createConsentInventory as createConsentHoldings,
  /** @deprecated */ type ErasureResult as Erased,
} from './life/inventory.ts'
export type { /** @deprecated */ ConsentRegistryComponents as RegistryComponents } from './life/registry.ts'
export {
  /** @deprecated */ digestOfConsentText as textDigest,
  /** @deprecated */ resolveAcceptedTextDigest as agreedDigest,
} from './life/text.ts'
export type {
  /** @deprecated */ RevocationExchangeComponents as ExchangeComponents,
  /** @deprecated */ RevocationExchangeInit as ExchangeInit,
} from './revocation/exchange.ts'
export type {
  /** @deprecated */ RevocationLookupComponents as LookupComponents,
} from './revocation/lookup.ts'
export {
  /** @deprecated */ createRevocationStore as createRevocationBook,
  /** @deprecated */ type RevocationStore as RevocationBook,
} from './revocation/store.ts'
export { /** @deprecated */ createConsentTopicRules as consentTopics } from './revocation/topic.ts'
export type {
  /** @deprecated */ StatusListSource as StatusSource,
  /** @deprecated */ TokenVerifierComponents as VerifierComponents,
} from './revocation/verifier.ts'
export { /** @deprecated */ deriveNarrowerToken as attenuateConsent } from './token/grant.ts'
export { /** @deprecated */ assertConsentCoversWork as checkScope } from './token/scope.ts'
export type { /** @deprecated */ ExpectedTokenParties as ExpectedConsent } from './token/verify.ts'
