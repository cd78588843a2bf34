/** @deprecated Use {@link auditHealthSchema}. */

/** @deprecated Use {@link AuditHealthView}. */
export type { AuditHealthView as AuditStandingView } from './api/audit.ts'
export { auditHealthSchema as auditStandingSchema } from './api/audit.ts'
/** @deprecated Use {@link LegalHoldView}. */
export type { LegalHoldView as HeldView } from './api/compliance.ts'
/** @deprecated Use {@link legalHoldSchema}. */
export { legalHoldSchema as heldSchema } from './api/compliance.ts'
/** @deprecated Use {@link RevokedIdentityView}. */
/** @deprecated Use {@link OwnerRootView}. */
export type { OwnerRootView as RootTieView, RevokedIdentityView as VoidedView } from './api/keys.ts'
/** @deprecated Use {@link identityRevocationSchema}. */
/** @deprecated Use {@link revokedIdentitySchema}. */
/** @deprecated Use {@link ownerRootSchema}. */
/** @deprecated Use {@link storeOwnerRootSchema}. */
export {
  identityRevocationSchema as voidSchema,
  ownerRootSchema as rootTieSchema,
  revokedIdentitySchema as voidedSchema,
  storeOwnerRootSchema as keepRootSchema,
} from './api/keys.ts'
/** @deprecated Use {@link ContinentRequest}. */
/** @deprecated Use {@link FragmentExchangeRequest}. */
export type {
  ContinentRequest as PlaceRequest,
  FragmentExchangeRequest as ExchangeRequest,
} from './api/personality.ts'
/** @deprecated Use {@link continentSchema}. */
/** @deprecated Use {@link fragmentExchangeSchema}. */
export {
  continentSchema as placeSchema,
  fragmentExchangeSchema as exchangeSchema,
} from './api/personality.ts'
/** @deprecated Use {@link backupHostingSchema}. */
/** @deprecated Use {@link backupTargetSchema}. */
export {
  backupHostingSchema as keepForSchema,
  backupTargetSchema as backupPlaceSchema,
} from './api/recovery.ts'
/** @deprecated Use {@link updateCheckSchema}. */
export { updateCheckSchema as updateLookSchema } from './api/updates.ts'
/** @deprecated Use {@link QuarterHourView}. */
export type { QuarterHourView as QuarterView } from './api/work.ts'
