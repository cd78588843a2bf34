/** An agent's personality and relationships, and their recovery after a machine is lost. */
export {
  type Announcement,
  MAX_ANNOUNCEMENT_BYTES,
  signAnnouncement,
  verifyAnnouncement,
} from './announcement.ts'
export { type Announcer, type AnnouncerComponents, createAnnouncer } from './announcer.ts'
export * from './deprecated.ts'
export {
  CONTINENTS,
  type Continent,
  createGenesis,
  decodeGenesis,
  deriveKey,
  deriveQuirks,
  deriveSigningIdentity,
  deriveTraits,
  encodeGenesis,
  type Genesis,
  genesisHash,
  QUIRKS,
  type Quirks,
  TRAITS,
  type Traits,
} from './genesis.ts'
export { type BehaviorSummary, createGreeter, type Greeter, type GreeterComponents } from './greeting.ts'
export {
  assessRecovery,
  type PartnerInteractionReport,
  type RecoveryAssessment,
  type RecoveryOutcome,
} from './recovery.ts'
export {
  countInteractions,
  familiarityOf,
  INTERACTION_WEIGHTS,
  type InteractionCounts,
  type InteractionKind,
  type Relationship,
  trustOf,
} from './relationship.ts'
export {
  decodeRelationshipFragment,
  encodeRelationshipFragment,
  MAX_FRAGMENT_RELATIONSHIPS,
  relationshipFragmentSchema,
} from './relationship-fragment.ts'
export type { PastInteraction } from './relationship-table.ts'
export { createRelationships, type Relationships, type RelationshipsComponents } from './relationships.ts'
export { PERSONALITY_MIGRATIONS } from './schema.ts'
