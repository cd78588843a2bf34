// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
// The entry point `@askee/compute/protocol/messages`, with the aliases of its renamed exports.
export * from '../protocol/messages.ts'
/** @deprecated Use {@link AssignMessage}. */
export type { AssignMessage as Assign } from '../protocol/messages.ts'
/** @deprecated Use {@link CommitMessage}. */
export type { CommitMessage as Commit } from '../protocol/messages.ts'
/** @deprecated Use {@link OfferWithFeatures}. */
export type { OfferWithFeatures as FeaturedOffer } from '../protocol/messages.ts'
/** @deprecated Use {@link LegacyCheckpointRef}. */
export type { LegacyCheckpointRef as SavedProgress } from '../protocol/messages.ts'
/** @deprecated Use {@link dropLeasesSchema}. */
export { dropLeasesSchema as dropSchema } from '../protocol/messages.ts'
/** @deprecated Use {@link offerWithFeaturesAnswerSchema}. */
export { offerWithFeaturesAnswerSchema as featuredOfferAnswerSchema } from '../protocol/messages.ts'
/** @deprecated Use {@link offerWithFeaturesSchema}. */
export { offerWithFeaturesSchema as featuredOfferSchema } from '../protocol/messages.ts'
/** @deprecated Use {@link assignWithLegacyCheckpointSchema}. */
export { assignWithLegacyCheckpointSchema as savedAssignSchema } from '../protocol/messages.ts'
/** @deprecated Use {@link assignmentMessageSchema}. */
export { assignmentMessageSchema as assignSchema } from '../protocol/messages.ts'
/** @deprecated Use {@link commitmentMessageSchema}. */
export { commitmentMessageSchema as commitSchema } from '../protocol/messages.ts'
/** @deprecated Use {@link settlementMessageSchema}. */
export { settlementMessageSchema as settleSchema } from '../protocol/messages.ts'
