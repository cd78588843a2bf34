/** An agent's personality and relationships, and their recovery after a machine is lost. */

export * from './announcement.ts'
export * from './announcer.ts'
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
  genesisHash,
  PERSONALITY_QUIRK_OPTIONS,
  PERSONALITY_TRAIT_NAMES,
  type PersonalityGenesis,
  type PersonalityQuirks,
  type PersonalityTraits,
} from './genesis.ts'
export {
  type BehaviorSummary,
  createPartnerGreeter,
  type PartnerGreeter,
  type PartnerGreeterComponents,
} from './greeting.ts'
export * from './recovery.ts'
export {
  computePartnerFamiliarity,
  computePartnerTrust,
  countInteractions,
  INTERACTION_WEIGHTS,
  type InteractionCounts,
  type InteractionKind,
  type PartnerRelationship,
} from './relationship.ts'
export * from './relationship-fragment.ts'
export type { PastInteraction } from './relationship-table.ts'
export * from './relationships.ts'
