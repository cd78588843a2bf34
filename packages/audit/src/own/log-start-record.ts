import { AskeeError, errorText, type NodeId, type Timestamp } from '@askee/core'
import { type Identity, publicKeyFromNodeId, signDocument, verifyDocument } from '@askee/keys'
import { z } from 'zod'
import { LOG_NAME } from '../checkpoint.ts'

const DOMAIN = 'askee/audit/beginning/1'
/** Maximum size of a signed start record. */
export const MAX_START_RECORD_BYTES = 2_048
/** Maximum number of former logs that one start record lists. */
export const MAX_FORMER_LOGS = 8
/** The reason is one short line, because peers display it. */
const MAX_REASON = 200

const logName = z.string().regex(LOG_NAME)
const reason = z
  .string()
  .min(1)
  .max(MAX_REASON)
  .regex(/^\P{C}*$/u, 'expected one line of text')

const startRecordSchema = z.strictObject({
  v: z.literal(1),
  node: z.string().max(64),
  log: logName,
  at: z.int().min(0),
  reason,
  former: z.array(z.strictObject({ log: logName, size: z.int().min(0) })).max(MAX_FORMER_LOGS),
})

/** An earlier log of this node, with its largest known size. */
export interface FormerLog {
  readonly log: string
  readonly size: number
}

/**
 * The owner's signed statement that a node starts a new log, and that the listed former logs have ended. It
 * lets a node that lost its log, or was rolled back, declare that openly instead of being treated as a forger
 * forever.
 */
export interface LogStartRecord {
  readonly owner: NodeId
  readonly node: NodeId
  readonly log: string
  readonly at: Timestamp
  readonly reason: string
  readonly former: readonly FormerLog[]
  /** The signed statement. */
  readonly bytes: Uint8Array
}

/** @throws AskeeError `audit/reason` */
export function signLogStartRecord(
  owner: Identity,
  record: Omit<LogStartRecord, 'owner' | 'bytes'>,
): LogStartRecord {
  const { success } = reason.safeParse(record.reason)
  if (!success) {
    throw new AskeeError('audit/reason', `expected a reason of one line, 1 to ${MAX_REASON} characters`)
  }
  const { node, log, at, former } = record
  const body = { v: 1, node, log, at, reason: record.reason, former: former.slice(-MAX_FORMER_LOGS) }
  return openLogStartRecord(signDocument(owner, DOMAIN, body))
}

/** @throws AskeeError `audit/beginning` */
export function openLogStartRecord(bytes: Uint8Array): LogStartRecord {
  try {
    const { signer, value } = verifyDocument(bytes, DOMAIN, startRecordSchema, {
      maxBytes: MAX_START_RECORD_BYTES,
    })
    publicKeyFromNodeId(value.node)
    const { node, log, at, reason, former } = value
    return { owner: signer, node: node as NodeId, log, at, reason, former, bytes }
  } catch (cause) {
    throw new AskeeError(
      'audit/beginning',
      `not a signed statement that a log begins: ${errorText(cause)}`,
      {},
      { cause },
    )
  }
}
