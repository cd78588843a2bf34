/** @deprecated Use {@link signAnnouncement}. */
export { signAnnouncement as announce } from './announcement.ts'
/** @deprecated Use {@link Continent}. */
export type { Continent as Place } from './genesis.ts'
/** @deprecated Use {@link createGenesis}. */
/** @deprecated Use {@link deriveKey}. */
/** @deprecated Use {@link CONTINENTS}. */
/** @deprecated Use {@link signingIdentityOf}. */
export {
  CONTINENTS as PLACES,
  createGenesis as born,
  deriveKey as derived,
  signingIdentityOf as voiceOf,
} from './genesis.ts'
/** @deprecated Use {@link Greeter}. */
/** @deprecated Use {@link GreeterComponents}. */
/** @deprecated Use {@link BehaviorSummary}. */
export type {
  BehaviorSummary as LimitedBehavior,
  Greeter as Greeting,
  GreeterComponents as GreetingComponents,
} from './greeting.ts'
/** @deprecated Use {@link createGreeter}. */
export { createGreeter as createGreeting } from './greeting.ts'
/** @deprecated Use {@link PartnerRecollection}. */
/** @deprecated Use {@link RecoveryOutcome}. */
export type { PartnerRecollection as Observation, RecoveryOutcome as Outcome } from './recovery.ts'
/** @deprecated Use {@link assessRecovery}. */
export { assessRecovery as recoveryOf } from './recovery.ts'
/** @deprecated Use {@link InteractionCounts}. */
export type { InteractionCounts as Counts } from './relationship.ts'
/** @deprecated Use {@link familiarityOf}. */
export { familiarityOf as comfortOf } from './relationship.ts'
/** @deprecated Use {@link decodeRelationshipFragment}. */
/** @deprecated Use {@link MAX_FRAGMENT_RELATIONSHIPS}. */
/** @deprecated Use {@link relationshipFragmentSchema}. */
/** @deprecated Use {@link encodeRelationshipFragment}. */
export {
  decodeRelationshipFragment as fromShared,
  encodeRelationshipFragment as toShared,
  MAX_FRAGMENT_RELATIONSHIPS as MAX_SHARED,
  relationshipFragmentSchema as sharedSchema,
} from './relationship-fragment.ts'
