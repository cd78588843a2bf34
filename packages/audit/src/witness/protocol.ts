import type { ProtocolLimits, ProtocolName } from '@askee/core'
import { z } from 'zod'
import { MAX_START_RECORD_BYTES } from '../own/log-start-record.ts'
import { MAX_CLAIM_BYTES, MAX_WITNESSED_CHARACTERS } from './claim.ts'
import { MAX_EVIDENCE_BYTES } from './evidence.ts'

/** Requests a cosignature of the caller's checkpoint. */
export const WITNESS_PROTOCOL: ProtocolName = '/askee/audit/witness/2'
/** Requests the checkpoints that a peer has stored of the caller's logs. Read-only. */
export const STORED_NOTES_PROTOCOL: ProtocolName = '/askee/audit/kept/1'
/** Sends proof that a log has two histories. */
export const EVIDENCE_PROTOCOL: ProtocolName = '/askee/audit/evidence/1'

/** Allowance for a document's signature and framing. */
const ENVELOPE_BYTES = 512

/** Maximum request and response size: a claim with its note and proof, and a start record. */
export const MAX_WITNESS_BYTES = 32 * 1024
/** Maximum number of logs that a witness tracks per node. */
export const MAX_LOGS_PER_NODE = 4

/** A node requests a cosignature about every ten seconds, and repeats it if the witness knows another size. */
export const WITNESS_LIMITS: ProtocolLimits = {
  maxRequestBytes: MAX_WITNESS_BYTES,
  maxResponseBytes: MAX_WITNESS_BYTES,
  ratePerSecond: 0.5,
  burst: 12,
  concurrency: 2,
}

/** Requested at each new connection and during verification. */
export const STORED_NOTES_LIMITS: ProtocolLimits = {
  maxRequestBytes: 256,
  maxResponseBytes: MAX_WITNESS_BYTES,
  ratePerSecond: 0.5,
  burst: 12,
  concurrency: 2,
}

/** Each request costs at most four signature verifications. */
export const EVIDENCE_LIMITS: ProtocolLimits = {
  maxRequestBytes: MAX_EVIDENCE_BYTES + ENVELOPE_BYTES,
  maxResponseBytes: 256,
  ratePerSecond: 0.2,
  burst: 16,
  concurrency: 1,
}

const size = z.int().min(0)

export const witnessRequestSchema = z.strictObject({
  /** A signed growth claim, for `openClaim`. */
  claim: z.instanceof(Uint8Array).refine((bytes) => bytes.byteLength <= MAX_CLAIM_BYTES + ENVELOPE_BYTES),
  /** The log's start record, for `openLogStartRecord`. Sent if the witness may not know the log. */
  beginning: z
    .instanceof(Uint8Array)
    .refine((bytes) => bytes.byteLength <= MAX_START_RECORD_BYTES + ENVELOPE_BYTES)
    .nullable(),
})

export const witnessResponseSchema = z.discriminatedUnion('state', [
  z.strictObject({ state: z.literal('cosigned'), line: z.string().max(1000) }),
  /** The witness has another size or another log of this node: retry from that checkpoint. */
  z.strictObject({ state: z.literal('known'), size, note: z.string().max(MAX_WITNESSED_CHARACTERS) }),
  /** The witness does not know this log: retry from size 0 with the start record. */
  z.strictObject({ state: z.literal('unknown') }),
])
export type WitnessResponse = z.output<typeof witnessResponseSchema>

export const storedNotesRequestSchema = z.strictObject({ v: z.literal(1) })
export const storedNotesResponseSchema = z.strictObject({
  /** The last cosigned note of each of the caller's logs, newest log first. */
  notes: z.array(z.string().max(MAX_WITNESSED_CHARACTERS)).max(MAX_LOGS_PER_NODE),
})

export const evidenceResponseSchema = z.strictObject({ state: z.enum(['new', 'known', 'full']) })
