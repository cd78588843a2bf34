// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link AuditHealthView}. */
export type { AuditHealthView as AuditStandingView } from './api/audit.ts'
/** @deprecated Use {@link auditHealthSchema}. */
export { auditHealthSchema as auditStandingSchema } from './api/audit.ts'
/** @deprecated Use {@link LegalHoldView}. */
export type { LegalHoldView as HeldView } from './api/compliance.ts'
/** @deprecated Use {@link legalHoldSchema}. */
export { legalHoldSchema as heldSchema } from './api/compliance.ts'
/** @deprecated Use {@link OwnerRootView}. */
export type { OwnerRootView as RootTieView } from './api/keys.ts'
/** @deprecated Use {@link RevokedIdentityView}. */
export type { RevokedIdentityView as VoidedView } from './api/keys.ts'
/** @deprecated Use {@link identityRevocationSchema}. */
export { identityRevocationSchema as voidSchema } from './api/keys.ts'
/** @deprecated Use {@link ownerRootSchema}. */
export { ownerRootSchema as rootTieSchema } from './api/keys.ts'
/** @deprecated Use {@link revokedIdentitySchema}. */
export { revokedIdentitySchema as voidedSchema } from './api/keys.ts'
/** @deprecated Use {@link storeOwnerRootSchema}. */
export { storeOwnerRootSchema as keepRootSchema } from './api/keys.ts'
/** @deprecated Use {@link ContinentRequest}. */
export type { ContinentRequest as PlaceRequest } from './api/personality.ts'
/** @deprecated Use {@link FragmentExchangeRequest}. */
export type { FragmentExchangeRequest as ExchangeRequest } from './api/personality.ts'
/** @deprecated Use {@link continentSchema}. */
export { continentSchema as placeSchema } from './api/personality.ts'
/** @deprecated Use {@link fragmentExchangeSchema}. */
export { fragmentExchangeSchema as exchangeSchema } from './api/personality.ts'
/** @deprecated Use {@link backupHostingSchema}. */
export { backupHostingSchema as keepForSchema } from './api/recovery.ts'
/** @deprecated Use {@link backupTargetSchema}. */
export { backupTargetSchema as backupPlaceSchema } from './api/recovery.ts'
/** @deprecated Use {@link updateCheckSchema}. */
export { updateCheckSchema as updateLookSchema } from './api/updates.ts'
/** @deprecated Use {@link QuarterHourView}. */
export type { QuarterHourView as QuarterView } from './api/work.ts'
