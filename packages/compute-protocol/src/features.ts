import { FACTORS_PROOF_FEATURE } from '@askee/proofs'

/**
 * Protocol features added since the first release. A worker lists its features in its offer, and the requester lists
 * its own in the response. A feature is never used with a peer that did not list it.
 * Released messages and manifests never change. To add a message, give it a new name in `names.ts`, add a feature here,
 * and send it only to nodes with that feature. If a campaign's tasks depend on a feature, list it in the manifest's
 * `needs`.
 */
export const PROTOCOL_FEATURES = [
  /** Inputs of up to 256 MiB instead of 16 MiB. */
  'large-inputs',
  /** A long task can resume on another node from its last checkpoint. */
  'checkpoints',
  /** The worker reports tasks that are frozen because the volunteer is using the machine. */
  'frozen-tasks',
  /** A module that exports `askee_deep_stack` gets eight times the default stack limit. */
  'deep-stack',
  /** A commitment names its task's input, so that any third party can verify that a node revealed a different result. */
  'provable-commitments',
  /** In a dispute over a task's result, the worker reports the task's intermediate states. */
  'disputes',
  /** The worker can prove that it knows a number's factors without revealing them. Listed only if it has a prover. */
  FACTORS_PROOF_FEATURE,
  /** The worker signs a statement about its software. */
  'claims',
  /** Manifest extensions, progress reports, and checkpoints that f+1 replicas agree on. */
  'long-tasks',
  /** Tasks read the campaign's shared data, which volunteers may fetch from each other. */
  'shared-data',
  /** Modules of up to 256 MiB instead of 16 MiB. */
  'large-modules',
  /** Outputs of up to 1 GiB instead of 16 MiB. */
  'large-outputs',
  /** The requester reports a campaign's progress to its volunteers. */
  'campaign-status',
  /** The requester sets the interval between a worker's heartbeats, and an unchanged offer need not be repeated. */
  'paced-heartbeats',
  /** The worker holds waiting leases until they are recalled, hands over checkpoints when it stops, and reports lost work. */
  'work-buffer',
  /** The worker stops serving shared data to a volunteer that the requester has removed. */
  'admission',
  /** The requester waits for the uploads of a paused worker, and volunteers may fetch a program from each other. */
  'resumable-transfers',
  /** A worker reports a full disk as `blocks/disk-full` instead of `blocks/full`, which also stands for its storage limit. */
  'disk-full',
  /** The worker downloads a campaign's program and shared data while it waits for a partner. */
  'prefetch',
] as const satisfies readonly string[]

export type ProtocolFeature = (typeof PROTOCOL_FEATURES)[number]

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
