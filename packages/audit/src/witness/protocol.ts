import { type AskeeError, errorCode, type ProtocolLimits, type ProtocolName } from '@askee/core'
import { bytesUpTo } from '@askee/core/schemas'
import { z } from 'zod'
import { MAX_START_RECORD_BYTES } from '../own/log-start-record.ts'
import { MAX_CONSISTENCY_CLAIM_BYTES, MAX_WITNESSED_CHECKPOINT_LENGTH } from './claim.ts'
import { MAX_EVIDENCE_BYTES } from './evidence.ts'

/** The protocol by which a node sends a checkpoint to a witness and asks for a cosignature. */
export const WITNESS_PROTOCOL: ProtocolName = '/askee/audit/witness/2'
/** The protocol by which a node fetches the copies of its own checkpoints that a witness has stored. */
export const STORED_CHECKPOINTS_PROTOCOL: ProtocolName = '/askee/audit/kept/1'
/** The protocol by which a node fetches the start record of one of its own logs from a witness. */
export const START_RECORD_PROTOCOL: ProtocolName = '/askee/audit/start-record/1'
/** The protocol by which peers send each other evidence of a forked audit log. */
export const EVIDENCE_PROTOCOL: ProtocolName = '/askee/audit/evidence/1'

/** Extra bytes allowed for a signed document's signature and encoding overhead. */
const ENVELOPE_BYTES = 512

/** Maximum size of a witness request or response. It fits a checkpoint, a consistency proof and a log start record. */
export const MAX_WITNESS_MESSAGE_BYTES = 32 * 1024
/** Maximum number of logs that a witness tracks per node. */
export const MAX_LOGS_PER_NODE = 4

/** Limits for cosignature requests. A node sends one about every ten seconds, plus an occasional retry. */
export const WITNESS_PROTOCOL_LIMITS: ProtocolLimits = {
  maxRequestBytes: MAX_WITNESS_MESSAGE_BYTES,
  maxResponseBytes: MAX_WITNESS_MESSAGE_BYTES,
  ratePerSecond: 0.5,
  burst: 12,
  concurrency: 2,
}

/** Limits for requests for stored checkpoints, which a node sends when it connects and when it verifies its log. */
export const STORED_CHECKPOINTS_PROTOCOL_LIMITS: ProtocolLimits = {
  ...WITNESS_PROTOCOL_LIMITS,
  maxRequestBytes: 256,
}

/** Limits for incoming fork evidence. Each request costs at most four signature verifications. */
export const EVIDENCE_PROTOCOL_LIMITS: ProtocolLimits = {
  maxRequestBytes: MAX_EVIDENCE_BYTES + ENVELOPE_BYTES,
  maxResponseBytes: 256,
  ratePerSecond: 0.2,
  burst: 16,
  concurrency: 1,
}

const size = z.int().min(0)
const signed = (max: number) => bytesUpTo(max + ENVELOPE_BYTES)

export const witnessRequestSchema = z.strictObject({
  /** The encoded `ConsistencyClaim`: the checkpoint to cosign and its consistency proof, signed by the log's node. */
  claim: signed(MAX_CONSISTENCY_CLAIM_BYTES),
  /** The encoded `LogStartRecord`. It is sent only if the witness may not know the log yet. */
  beginning: signed(MAX_START_RECORD_BYTES).nullable(),
})

export const witnessResponseSchema = z.discriminatedUnion('state', [
  z.strictObject({ state: z.literal('cosigned'), line: z.string().max(1000) }),
  /** The witness has stored `note`, not the checkpoint that the sender assumed. The sender must retry with a proof from it. */
  z.strictObject({ state: z.literal('known'), size, note: z.string().max(MAX_WITNESSED_CHECKPOINT_LENGTH) }),
  /** The witness does not know this log. The sender must retry with a proof from size 0, and attach the log start record. */
  z.strictObject({ state: z.literal('unknown') }),
])
export type WitnessResponse = z.output<typeof witnessResponseSchema>

export const storedCheckpointsRequestSchema = z.strictObject({ v: z.literal(1) })
export const storedCheckpointsResponseSchema = z.strictObject({
  /** The last checkpoint that the witness cosigned for each of the caller's logs, newest log first, and then any conflict report. */
  notes: z.array(z.string().max(MAX_WITNESSED_CHECKPOINT_LENGTH)).max(MAX_LOGS_PER_NODE),
})

export const startRecordRequestSchema = z.strictObject({ v: z.literal(1), log: z.string().max(32) })
export const startRecordResponseSchema = z.strictObject({
  beginning: signed(MAX_START_RECORD_BYTES).nullable(),
})

/** The code with which a peer's handler refused a request, if it did. */
export function refusalCodeOf(error: unknown): unknown {
  if (errorCode(error) !== 'mesh/refused') return undefined
  return (error as AskeeError<string, { code?: unknown }>).details.code
}

export const evidenceResponseSchema = z.strictObject({ state: z.enum(['new', 'known', 'full']) })
