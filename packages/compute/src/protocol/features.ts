import { FACTORS_STATEMENT } from '@askee/proofs'

/**
 * Additions to the protocol since its first release, by name. An agent tells which ones it knows when it offers itself, and the
 * requester's answer tells the requester's. Whoever does not name a feature is never asked for it.
 *
 * To add a message: give it a name of its own in `names.ts`, add a feature here, and send the message only to nodes that
 * know the feature. To add something that the tasks of a campaign depend on: name the feature in the manifest's `needs`.
 * A message or a manifest that was released never changes.
 */
export const FEATURES = [
  /** Inputs of up to 256 MiB; who does not know it takes 16. */
  'large-inputs',
  /** A long task goes on elsewhere from where its last node saved it. */
  'checkpoints',
  /** The requester hears that a task stands still because a person uses the volunteer's machine. */
  'frozen-tasks',
  /** Modules that export `askee_deep_stack` have eight times the stack. */
  'deep-stack',
  /** Commitments that say which input they are about, so that a broken one is proven to anybody. */
  'provable-commitments',
  /** Says where a task stood on the way to its result, when another node gave another result. */
  'disputes',
  /** Shows that it knows the factors of a number, and not the factors. Told only by who has what it takes. */
  FACTORS_STATEMENT,
  /** Says with its signature which software it is. */
  'claims',
  /** Campaign extensions, progress reports, and checkpoints that f+1 replicas agree on. */
  'long-tasks',
] as const satisfies readonly string[]

export type Feature = (typeof FEATURES)[number]

/**
 * Named in an offer, beside the features, whose consent says that the requester may tell others how reliable the node is. Nothing is told of
 * those who do not name it.
 */
export const CONDUCT_TOLD = 'conduct-told'

/** Features that one node names, at most, and characters of each. */
export const MAX_FEATURES = 64
export const MAX_FEATURE_LENGTH = 64

/** Those of the names that this version knows. */
export function knownFeatures(names: readonly string[]): Feature[] {
  return FEATURES.filter((feature) => names.includes(feature))
}

/** Those of the names that are not among `known`. */
export function missingFeatures(names: readonly string[], known: readonly string[] = FEATURES): string[] {
  return names.filter((name) => !known.includes(name))
}
