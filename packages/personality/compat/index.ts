export {
  /** @deprecated */ type PersonalityAnnouncement as Announcement,
  /** @deprecated */ signAnnouncement as announce,
} from '../src/announcement.ts'
export {
  /** @deprecated */ createPersonalityAnnouncer as createAnnouncer,
  /** @deprecated */ type PersonalityAnnouncer as Announcer,
  /** @deprecated */ type PersonalityAnnouncerComponents as AnnouncerComponents,
} from '../src/announcer.ts'
export {
  /** @deprecated */ CONTINENTS as PLACES,
  /** @deprecated */ type Continent as Place,
  /** @deprecated */ createGenesis as born,
  /** @deprecated */ deriveKey as derived,
  /** @deprecated */ deriveQuirks as quirksOf,
  /** @deprecated */ deriveSigningIdentity as voiceOf,
  /** @deprecated */ deriveTraits as traitsOf,
  /** @deprecated */ PERSONALITY_QUIRK_OPTIONS as QUIRKS,
  /** @deprecated */ PERSONALITY_TRAIT_NAMES as TRAITS,
  /** @deprecated */ type PersonalityGenesis as Genesis,
  /** @deprecated */ type PersonalityQuirks as Quirks,
  /** @deprecated */ type PersonalityTraits as Traits,
} from '../src/genesis.ts'
export {
  /** @deprecated */ type BehaviorSummary as LimitedBehavior,
  /** @deprecated */ createPartnerGreeter as createGreeting,
  /** @deprecated */ type PartnerGreeter as Greeting,
  /** @deprecated */ type PartnerGreeterComponents as GreetingComponents,
} from '../src/greeting.ts'
export {
  /** @deprecated */ assessRecovery as recoveryOf,
  /** @deprecated */ type PartnerInteractionReport as Observation,
  /** @deprecated */ type RecoveryAssessment as Recovery,
  /** @deprecated */ type RecoveryOutcome as Outcome,
} from '../src/recovery.ts'
export {
  /** @deprecated */ computePartnerFamiliarity as comfortOf,
  /** @deprecated */ computePartnerTrust as trustOf,
  /** @deprecated */ countInteractions as interactionsOf,
  /** @deprecated */ INTERACTION_WEIGHTS as INTERACTIONS,
  /** @deprecated */ type InteractionCounts as Counts,
  /** @deprecated */ type InteractionKind as Interaction,
  /** @deprecated */ type PartnerRelationship as Relationship,
} from '../src/relationship.ts'
export {
  /** @deprecated */ decodeRelationshipFragment as fromShared,
  /** @deprecated */ encodeRelationshipFragment as toShared,
  /** @deprecated */ MAX_FRAGMENT_RELATIONSHIPS as MAX_SHARED,
  /** @deprecated */ relationshipFragmentSchema as sharedSchema,
} from '../src/relationship-fragment.ts'
export {
  /** @deprecated */ createRelationshipStore as createRelationships,
  /** @deprecated */ type RelationshipStore as Relationships,
  /** @deprecated */ type RelationshipStoreComponents as RelationshipsComponents,
} from '../src/relationships.ts'
