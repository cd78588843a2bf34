/** @deprecated Use {@link HistoryEventType}. */

/** @deprecated Use {@link WorkRequest}. */
/** @deprecated Use {@link RevocationEvents}. */
/** @deprecated Use {@link ConsentEndEvents}. */
/** @deprecated Use {@link ConsentUseRecorder}. */
export type {
  ConsentEndEvents as ConsentEndings,
  ConsentUseRecorder as ConsentUses,
  RevocationEvents as RevocationNews,
  WorkRequest as ConsentQuestion,
} from './gate.ts'
/** @deprecated Use {@link intersectTerms}. */
export { intersectTerms as meet } from './intersect.ts'
export type { HistoryEventType as HistoryAct } from './life/history.ts'
/** @deprecated Use {@link ConsentInventory}. */
/** @deprecated Use {@link ErasureResult}. */
export type { ConsentInventory as ConsentHoldings, ErasureResult as Erased } from './life/inventory.ts'
/** @deprecated Use {@link createConsentInventory}. */
export { createConsentInventory as createConsentHoldings } from './life/inventory.ts'
/** @deprecated Use {@link RevocationStore}. */
export type { RevocationStore as RevocationBook } from './revocation/store.ts'
/** @deprecated Use {@link createRevocationStore}. */
export { createRevocationStore as createRevocationBook } from './revocation/store.ts'
