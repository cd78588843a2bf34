export type {
  /** @deprecated */ ConsentEndNotifier as ConsentEndings,
  /** @deprecated */ ConsentUseRecorder as ConsentUses,
  /** @deprecated */ EndedTokensNotice as EndedConsents,
  /** @deprecated */ RevocationNotifier as RevocationNews,
  /** @deprecated */ WorkRequest as ConsentQuestion,
} from '../src/gate.ts'
export {
  /** @deprecated */ diffTerms as differences,
  /** @deprecated */ intersectTerms as meet,
} from '../src/intersect.ts'
export type { /** @deprecated */ HistoryEventType as HistoryAct } from '../src/life/history.ts'
export {
  /** @deprecated */ type ConsentInventory as ConsentHoldings,
  /** @deprecated */ createConsentInventory as createConsentHoldings,
  /** @deprecated */ type ErasureResult as Erased,
} from '../src/life/inventory.ts'
export type {
  /** @deprecated */ ConsentRegistryComponents as RegistryComponents,
} from '../src/life/registry.ts'
export {
  /** @deprecated */ digestOfConsentText as textDigest,
  /** @deprecated */ resolveAcceptedTextDigest as agreedDigest,
} from '../src/life/text.ts'
export type {
  /** @deprecated */ RevocationExchangeComponents as ExchangeComponents,
  /** @deprecated */ RevocationExchangeInit as ExchangeInit,
} from '../src/revocation/exchange.ts'
export type {
  /** @deprecated */ RevocationLookupComponents as LookupComponents,
} from '../src/revocation/lookup.ts'
export {
  /** @deprecated */ createRevocationStore as createRevocationBook,
  /** @deprecated */ type RevocationStore as RevocationBook,
} from '../src/revocation/store.ts'
export { /** @deprecated */ createConsentTopicRules as consentTopics } from '../src/revocation/topic.ts'
export type {
  /** @deprecated */ StatusListSource as StatusSource,
  /** @deprecated */ TokenVerifierComponents as VerifierComponents,
} from '../src/revocation/verifier.ts'
export { /** @deprecated */ deriveNarrowerToken as attenuateConsent } from '../src/token/grant.ts'
export { /** @deprecated */ assertConsentCoversWork as checkScope } from '../src/token/scope.ts'
export type { /** @deprecated */ ExpectedTokenParties as ExpectedConsent } from '../src/token/verify.ts'
