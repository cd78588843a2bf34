import { z } from 'zod'
import { MAX_RECEIPTS_BYTES, MAX_RECEIPTS_PER_DOCUMENT } from './documents.ts'
import { MAX_FEATURE_LENGTH, MAX_FEATURES } from './features.ts'
import {
  boundedBytesField,
  campaignIdField,
  consentIdField,
  digestField,
  errorCodeField,
  fuelField,
  leaseIdField,
} from './fields.ts'
import { MAX_MANIFEST_BYTES } from './manifest.ts'
import {
  MAX_BATCH_ENTRIES,
  MAX_DISPUTED_STATE_BYTES,
  MAX_EMBEDDED_INPUT_BYTES,
  MAX_EMBEDDED_OUTPUT_BYTES,
} from './names.ts'
import { MAX_TRACE_BYTES, MAX_TRACE_POINTS } from './trace.ts'

/** Bytes allowed for a signed document's signature and wrapping, in addition to its content. */
const ENVELOPE = 256
/** Maximum length of a consent token in characters. */
const MAX_TOKEN_LENGTH = 8192

const batch = <S extends z.ZodType>(item: S) => z.array(item).max(MAX_BATCH_ENTRIES)
const leases = batch(leaseIdField)
const refusals = batch(z.strictObject({ lease: leaseIdField, code: errorCodeField }))

/** Schema of a feature list. Unknown names are allowed, because the sender may run a newer version. */
const features = z.array(z.string().min(1).max(MAX_FEATURE_LENGTH)).max(MAX_FEATURES)

const offerFields = {
  campaign: campaignIdField,
  token: z.string().max(MAX_TOKEN_LENGTH),
  capabilities: z.strictObject({
    engine: z.enum(['v8', 'wasmtime']),
    tier: z.enum(['contained', 'process']),
    /** Number of concurrent tasks. */
    slots: z.number().int().min(1).max(1024),
    /** Maximum number of queued leases. */
    queue: z.number().int().min(1).max(4096),
    memoryBytes: z.number().int().positive(),
  }),
} as const
export const offerSchema = z.strictObject({ v: z.literal(2), ...offerFields, features })
export const offerResponseSchema = z.strictObject({ features })

export const signedManifestField = boundedBytesField(MAX_MANIFEST_BYTES + ENVELOPE)
const assignFields = {
  manifest: signedManifestField,
  consent: consentIdField,
} as const
const assignedLease = z.strictObject({
  lease: leaseIdField,
  task: z.number().int().nonnegative(),
  input: digestField,
  /** The input's bytes, or null if the input is too large to send inline and must be fetched as a block. */
  bytes: boundedBytesField(MAX_EMBEDDED_INPUT_BYTES).nullable(),
  /** Time until the lease expires, in milliseconds. It is relative because clocks differ between machines. */
  expiresIn: z.number().int().positive(),
})
export const assignmentMessageSchema = z.strictObject({
  v: z.literal(1),
  ...assignFields,
  leases: batch(assignedLease),
})
/** Identifies a checkpoint by `index`, the digest of its chunk list. `cpuTime` is the task's CPU time so far, in ms. */
const chunkedCheckpoint = z.strictObject({
  index: digestField,
  fuel: fuelField,
  cpuTime: z.number().int().nonnegative(),
})
export const agreedCheckpointAssignmentSchema = z.strictObject({
  v: z.literal(3),
  ...assignFields,
  leases: batch(assignedLease.extend({ checkpoint: chunkedCheckpoint.nullable() })),
})
export const assignmentResponseSchema = z.strictObject({ accepted: leases, refused: refusals })

/** The longest interval between heartbeats that a requester may set, in milliseconds. */
export const MAX_HEARTBEAT_INTERVAL = 600_000
/** Maximum number of manifests in a list of running campaigns. */
export const MAX_LISTED_CAMPAIGNS = 16

const leasesByCampaign = z.array(z.strictObject({ campaign: campaignIdField, leases })).max(64)
export const heartbeatSchema = z.strictObject({ v: z.literal(1), campaigns: leasesByCampaign })
export const pacedHeartbeatSchema = z.strictObject({
  v: z.literal(2),
  campaigns: leasesByCampaign,
  /** The leases whose tasks are frozen. They are not listed in `campaigns`. */
  frozen: leasesByCampaign,
})
export const leasesToDropSchema = z.strictObject({ drop: z.array(leaseIdField).max(64 * MAX_BATCH_ENTRIES) })
export const pacedHeartbeatResponseSchema = leasesToDropSchema.extend({
  /** Milliseconds until the next heartbeat, or 0 for the worker's default period. */
  interval: z.number().int().min(0).max(MAX_HEARTBEAT_INTERVAL),
})

export const bufferedHeartbeatSchema = pacedHeartbeatSchema.extend({
  v: z.literal(3),
  /** The leases that wait for a slot. They are in neither of the other lists. */
  waiting: leasesByCampaign,
  /** Whether the worker currently starts no tasks. */
  isPaused: z.boolean(),
})
export const bufferedHeartbeatResponseSchema = pacedHeartbeatResponseSchema.extend({
  /** The worker runs the campaigns with the highest priority first. An unlisted campaign has priority 0. */
  priorities: z.array(z.strictObject({ campaign: campaignIdField, priority: z.number().int() })).max(3 * 64),
})

export const recallRequestSchema = z.strictObject({ v: z.literal(1), campaign: campaignIdField, leases })

export const lostWorkReportSchema = z.strictObject({
  v: z.literal(1),
  campaign: campaignIdField,
  task: z.number().int().nonnegative(),
  kind: z.enum(['progress-lost', 'checkpoint-failed']),
  code: errorCodeField,
  /** The CPU time that must be spent again, in milliseconds. It is 0 for a failed checkpoint of a task that continues. */
  cpuTime: z.number().int().nonnegative(),
})

export const commitmentMessageSchema = z.strictObject({
  v: z.literal(1),
  campaign: campaignIdField,
  /** A signed Commitment, or null when there are only failures. */
  document: boundedBytesField(128 * 1024 + ENVELOPE).nullable(),
  failed: refusals,
})

export const revealRequestSchema = z.strictObject({ v: z.literal(1), campaign: campaignIdField, leases })
export const revealResponseSchema = z.strictObject({
  /** The signed receipts for the leases in `reveals`, or null if there are none. */
  document: boundedBytesField(MAX_RECEIPTS_BYTES + ENVELOPE).nullable(),
  reveals: z
    .array(
      z.strictObject({
        lease: leaseIdField,
        /** The output's bytes, or null if the output is too large to send inline and must be fetched as a block. */
        output: boundedBytesField(MAX_EMBEDDED_OUTPUT_BYTES).nullable(),
      }),
    )
    .max(MAX_RECEIPTS_PER_DOCUMENT),
  /** Leases that the worker does not hold. */
  unknown: leases,
  /** Leases that may no longer be revealed because their consent has ended. */
  refused: refusals,
})

export const progressReportSchema = z.strictObject({
  v: z.literal(1),
  campaign: campaignIdField,
  lease: leaseIdField,
  /** CPU time that the task has used so far, in milliseconds. */
  cpuTime: z.number().int().nonnegative(),
  fuel: fuelField,
  /** A new checkpoint, which the requester may download. */
  checkpoint: chunkedCheckpoint.nullable(),
})
/** Response to a progress report. `keep` identifies a checkpoint that the requester is still downloading. */
export const progressResponseSchema = z.strictObject({ keep: digestField.nullable() })

export const pausedNoticeSchema = z.strictObject({
  v: z.literal(1),
  campaign: campaignIdField,
  token: offerFields.token,
})

export const traceRequestSchema = z.strictObject({
  v: z.literal(1),
  campaign: campaignIdField,
  lease: leaseIdField,
  /** The input's bytes, or null if the input is too large to send inline and must be fetched as a block. */
  input: boundedBytesField(MAX_EMBEDDED_INPUT_BYTES).nullable(),
  /** The fuel values to report on, in ascending order. */
  at: z.array(fuelField).min(1).max(MAX_TRACE_POINTS),
  /** Whether to include the state at the last of these points. */
  state: z.boolean(),
})
export const traceResponseSchema = z.strictObject({
  /** A signed Trace, or null if it is still being computed and the request should be repeated. */
  document: boundedBytesField(MAX_TRACE_BYTES).nullable(),
  state: boundedBytesField(MAX_DISPUTED_STATE_BYTES).nullable(),
})

/** A request for a worker's software claims. `challenge` is 32 random bytes chosen by the requester. */
export const softwareClaimsRequestSchema = z.strictObject({
  v: z.literal(1),
  challenge: boundedBytesField(32),
})

/** A signed Settlement. */
export const settlementMessageSchema = z.strictObject({
  v: z.literal(1),
  document: boundedBytesField(128 * 1024 + ENVELOPE),
})

export type TraceRequest = z.output<typeof traceRequestSchema>
export type TraceResponse = z.output<typeof traceResponseSchema>
export type Offer = z.output<typeof offerSchema>
export type AssignmentMessage =
  z.output<typeof assignmentMessageSchema> | z.output<typeof agreedCheckpointAssignmentSchema>
export type ChunkedCheckpoint = z.output<typeof chunkedCheckpoint>
export type ProgressReport = z.output<typeof progressReportSchema>
export type CommitmentMessage = z.output<typeof commitmentMessageSchema>
export type LostWorkReport = z.output<typeof lostWorkReportSchema>
export type Heartbeat = z.output<typeof heartbeatSchema>
export type AssignmentResponse = z.output<typeof assignmentResponseSchema>
export type RevealResponseMessage = z.output<typeof revealResponseSchema>

/** The interval in milliseconds at which a requester repeats a prefetch notice while the worker should keep downloading. */
export const PREFETCH_NOTICE_PERIOD = 20_000
/** A requester's notice that the worker will probably get a task of the campaign. */
export const prefetchNoticeSchema = z.strictObject({
  v: z.literal(1),
  manifest: assignFields.manifest,
  consent: assignFields.consent,
})
