// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link signAnnouncement}. */
export { signAnnouncement as announce } from './announcement.ts'
/** @deprecated Use {@link Continent}. */
export type { Continent as Place } from './genesis.ts'
/** @deprecated Use {@link CONTINENTS}. */
export { CONTINENTS as PLACES } from './genesis.ts'
/** @deprecated Use {@link createGenesis}. */
export { createGenesis as born } from './genesis.ts'
/** @deprecated Use {@link deriveKey}. */
export { deriveKey as derived } from './genesis.ts'
/** @deprecated Use {@link deriveSigningIdentity}. */
export { deriveSigningIdentity as voiceOf } from './genesis.ts'
/** @deprecated Use {@link BehaviorSummary}. */
export type { BehaviorSummary as LimitedBehavior } from './greeting.ts'
/** @deprecated Use {@link Greeter}. */
export type { Greeter as Greeting } from './greeting.ts'
/** @deprecated Use {@link GreeterComponents}. */
export type { GreeterComponents as GreetingComponents } from './greeting.ts'
/** @deprecated Use {@link createGreeter}. */
export { createGreeter as createGreeting } from './greeting.ts'
/** @deprecated Use {@link PartnerInteractionReport}. */
export type { PartnerInteractionReport as Observation } from './recovery.ts'
/** @deprecated Use {@link RecoveryOutcome}. */
export type { RecoveryOutcome as Outcome } from './recovery.ts'
/** @deprecated Use {@link assessRecovery}. */
export { assessRecovery as recoveryOf } from './recovery.ts'
/** @deprecated Use {@link InteractionCounts}. */
export type { InteractionCounts as Counts } from './relationship.ts'
/** @deprecated Use {@link familiarityOf}. */
export { familiarityOf as comfortOf } from './relationship.ts'
/** @deprecated Use {@link decodeRelationshipFragment}. */
export { decodeRelationshipFragment as fromShared } from './relationship-fragment.ts'
/** @deprecated Use {@link encodeRelationshipFragment}. */
export { encodeRelationshipFragment as toShared } from './relationship-fragment.ts'
/** @deprecated Use {@link MAX_FRAGMENT_RELATIONSHIPS}. */
export { MAX_FRAGMENT_RELATIONSHIPS as MAX_SHARED } from './relationship-fragment.ts'
/** @deprecated Use {@link relationshipFragmentSchema}. */
export { relationshipFragmentSchema as sharedSchema } from './relationship-fragment.ts'
/** @deprecated Use {@link deriveTraits}. */
export { deriveTraits as traitsOf } from './genesis.ts'
/** @deprecated Use {@link deriveQuirks}. */
export { deriveQuirks as quirksOf } from './genesis.ts'
/** @deprecated Use {@link countInteractions}. */
export { countInteractions as interactionsOf } from './relationship.ts'
/** @deprecated Use {@link RecoveryAssessment}. */
export type { RecoveryAssessment as Recovery } from './recovery.ts'
/** @deprecated Use {@link INTERACTION_WEIGHTS}. */
export { INTERACTION_WEIGHTS as INTERACTIONS } from './relationship.ts'
/** @deprecated Use {@link InteractionKind}. */
export type { InteractionKind as Interaction } from './relationship.ts'
