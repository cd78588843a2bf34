// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
// The entry point `@askee/compute/protocol/messages`, with the aliases of its renamed exports.
export * from '../protocol/messages.ts'
/** @deprecated Use {@link AssignmentMessage}. */
export type { AssignmentMessage as Assign } from '../protocol/messages.ts'
/** @deprecated Use {@link CommitmentMessage}. */
export type { CommitmentMessage as Commit } from '../protocol/messages.ts'
/** @deprecated Use {@link OfferWithFeatures}. */
export type { OfferWithFeatures as FeaturedOffer } from '../protocol/messages.ts'
/** @deprecated Use {@link LegacyCheckpointRef}. */
export type { LegacyCheckpointRef as SavedProgress } from '../protocol/messages.ts'
/** @deprecated Use {@link leasesToDropSchema}. */
export { leasesToDropSchema as dropSchema } from '../protocol/messages.ts'
/** @deprecated Use {@link offerResponseSchema}. */
export { offerResponseSchema as featuredOfferAnswerSchema } from '../protocol/messages.ts'
/** @deprecated Use {@link offerWithFeaturesSchema}. */
export { offerWithFeaturesSchema as featuredOfferSchema } from '../protocol/messages.ts'
/** @deprecated Use {@link legacyCheckpointAssignmentSchema}. */
export { legacyCheckpointAssignmentSchema as savedAssignSchema } from '../protocol/messages.ts'
/** @deprecated Use {@link assignmentMessageSchema}. */
export { assignmentMessageSchema as assignSchema } from '../protocol/messages.ts'
/** @deprecated Use {@link commitmentMessageSchema}. */
export { commitmentMessageSchema as commitSchema } from '../protocol/messages.ts'
/** @deprecated Use {@link settlementMessageSchema}. */
export { settlementMessageSchema as settleSchema } from '../protocol/messages.ts'
/** @deprecated Use {@link AssignmentResponse}. */
export type { AssignmentResponse as AssignAnswer } from '../protocol/messages.ts'
/** @deprecated Use {@link RevealResponseMessage}. */
export type { RevealResponseMessage as RevealAnswer } from '../protocol/messages.ts'
/** @deprecated Use {@link TraceResponse}. */
export type { TraceResponse as TraceAnswer } from '../protocol/messages.ts'
/** @deprecated Use {@link TraceRequest}. */
export type { TraceRequest as TraceQuestion } from '../protocol/messages.ts'
/** @deprecated Use {@link assignmentResponseSchema}. */
export { assignmentResponseSchema as assignAnswerSchema } from '../protocol/messages.ts'
/** @deprecated Use {@link softwareClaimsRequestSchema}. */
export { softwareClaimsRequestSchema as claimsQuestionSchema } from '../protocol/messages.ts'
/** @deprecated Use {@link revealResponseSchema}. */
export { revealResponseSchema as revealAnswerSchema } from '../protocol/messages.ts'
/** @deprecated Use {@link revealRequestSchema}. */
export { revealRequestSchema as revealSchema } from '../protocol/messages.ts'
/** @deprecated Use {@link traceResponseSchema}. */
export { traceResponseSchema as traceAnswerSchema } from '../protocol/messages.ts'
/** @deprecated Use {@link traceRequestSchema}. */
export { traceRequestSchema as traceQuestionSchema } from '../protocol/messages.ts'
