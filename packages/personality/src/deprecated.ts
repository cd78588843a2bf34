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
/** @deprecated Use {@link PartnerGreeter}. */
export type { PartnerGreeter as Greeting } from './greeting.ts'
/** @deprecated Use {@link PartnerGreeterComponents}. */
export type { PartnerGreeterComponents as GreetingComponents } from './greeting.ts'
/** @deprecated Use {@link createPartnerGreeter}. */
export { createPartnerGreeter as createGreeting } from './greeting.ts'
/** @deprecated Use {@link PartnerInteractionReport}. */
export type { PartnerInteractionReport as Observation } from './recovery.ts'
/** @deprecated Use {@link RecoveryOutcome}. */
export type { RecoveryOutcome as Outcome } from './recovery.ts'
/** @deprecated Use {@link assessRecovery}. */
export { assessRecovery as recoveryOf } from './recovery.ts'
/** @deprecated Use {@link InteractionCounts}. */
export type { InteractionCounts as Counts } from './relationship.ts'
/** @deprecated Use {@link computePartnerFamiliarity}. */
export { computePartnerFamiliarity as comfortOf } from './relationship.ts'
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
/** @deprecated Use {@link PersonalityAnnouncement}. */
export type { PersonalityAnnouncement as Announcement } from './announcement.ts'
/** @deprecated Use {@link PersonalityAnnouncerComponents}. */
export type { PersonalityAnnouncerComponents as AnnouncerComponents } from './announcer.ts'
/** @deprecated Use {@link PersonalityAnnouncer}. */
export type { PersonalityAnnouncer as Announcer } from './announcer.ts'
/** @deprecated Use {@link createPersonalityAnnouncer}. */
export { createPersonalityAnnouncer as createAnnouncer } from './announcer.ts'
/** @deprecated Use {@link PERSONALITY_TRAIT_NAMES}. */
export { PERSONALITY_TRAIT_NAMES as TRAITS } from './genesis.ts'
/** @deprecated Use {@link PersonalityTraits}. */
export type { PersonalityTraits as Traits } from './genesis.ts'
/** @deprecated Use {@link PERSONALITY_QUIRK_OPTIONS}. */
export { PERSONALITY_QUIRK_OPTIONS as QUIRKS } from './genesis.ts'
/** @deprecated Use {@link PersonalityQuirks}. */
export type { PersonalityQuirks as Quirks } from './genesis.ts'
/** @deprecated Use {@link PersonalityGenesis}. */
export type { PersonalityGenesis as Genesis } from './genesis.ts'
/** @deprecated Use {@link PartnerRelationship}. */
export type { PartnerRelationship as Relationship } from './relationship.ts'
/** @deprecated Use {@link computePartnerTrust}. */
export { computePartnerTrust as trustOf } from './relationship.ts'
/** @deprecated Use {@link RelationshipStoreComponents}. */
export type { RelationshipStoreComponents as RelationshipsComponents } from './relationships.ts'
/** @deprecated Use {@link RelationshipStore}. */
export type { RelationshipStore as Relationships } from './relationships.ts'
/** @deprecated Use {@link createRelationshipStore}. */
export { createRelationshipStore as createRelationships } from './relationships.ts'
