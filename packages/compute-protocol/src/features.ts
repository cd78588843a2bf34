import { FACTORS_PROOF_FEATURE } from './proofs/index.ts'

/** The oldest release that this one works with. */
export const OLDEST_PEER_VERSION = '0.7.0'

/**
 * The features of every supported peer. They are still listed, because 0.7.0 uses only those that its peer lists, and a
 * manifest's `needs` names some. docs/reference/protocol.md describes each.
 */
export const BASE_FEATURES = [
  'large-inputs',
  'frozen-tasks',
  'deep-stack',
  'provable-commitments',
  'disputes',
  'claims',
  'long-tasks',
  'shared-data',
  'large-modules',
  'large-outputs',
  'campaign-status',
  'paced-heartbeats',
  'admission',
  'resumable-transfers',
  'disk-full',
] as const

/**
 * A worker lists its features in its offer, and the requester lists its own in the response.
 * Released messages and manifests never change. To add a message, give it a new name in `names.ts`, add a feature here,
 * and send it only to nodes with that feature. If a campaign's tasks depend on a feature, list it in the manifest's
 * `needs`.
 */
export const PROTOCOL_FEATURES = [
  ...BASE_FEATURES,
  /** The worker can prove that it knows a number's factors without revealing them. Listed only if it has a prover. */
  FACTORS_PROOF_FEATURE,
  /** The worker holds waiting leases until they are recalled. A tab does not list it. */
  'work-buffer',
  /** The worker downloads a campaign's program and shared data while it waits for a partner. A tab does not list it. */
  'prefetch',
] as const satisfies readonly string[]

export type ProtocolFeature = (typeof PROTOCOL_FEATURES)[number]

/** A flag of every node after 0.7.0. The features do not show the release, so a node without it is asked. */
export const RECENT_RELEASE_FLAG = 'after-0.7'
/** A requester states no version. The mesh serves this protocol since 0.7.0, and an empty request has no effect. */
export const RELEASE_PROBE_PROTOCOL = '/askee/connection/port/1'
/** A flag in an offer's feature list. It allows the requester to publish reports on the offering node's reliability. */
export const ALLOWS_TRUST_REPORTS_FLAG = 'conduct-told'
/** A flag that also allows zone notices about the node, and proofs of its wrong results. */
export const ALLOWS_ZONE_NOTICES_FLAG = 'zone-notices'
/** A flag that allows the published records of jobs to contain the node's id and receipts. */
export const ALLOWS_RECORDS_FLAG = 'job-records'

/** Maximum number of features that a node may list, and maximum length of each name. */
export const MAX_FEATURES = 64
export const MAX_FEATURE_LENGTH = 64

/** Filters the names to the features that this version supports. */
export function knownFeatures(names: readonly string[]): ProtocolFeature[] {
  return PROTOCOL_FEATURES.filter((feature) => names.includes(feature))
}

/** Returns the names that are not in `known`. */
export function missingFeatures(
  names: readonly string[],
  known: readonly string[] = PROTOCOL_FEATURES,
): string[] {
  return names.filter((name) => !known.includes(name))
}
