import { AskeeError, type NodeId, type Timestamp } from '@askee/core'
import { type Identity, publicKeyFromNodeId, signDocument, verifyDocument } from '@askee/keys'
import { z } from 'zod'
import { LOG_NAME_PATTERN } from '../checkpoint.ts'
import { withErrorCode } from '../errors.ts'

const DOMAIN = 'askee/audit/beginning/1'
/** Maximum size of a signed start record. */
export const MAX_START_RECORD_BYTES = 2_048
/** Maximum number of former logs that one start record lists. */
export const MAX_FORMER_LOGS = 8
/** Maximum length of the reason for starting a new log. It is short because peers display it. */
const MAX_REASON = 200

const logName = z.string().regex(LOG_NAME_PATTERN)
const reason = z
  .string()
  .min(1)
  .max(MAX_REASON)
  .regex(/^\P{C}*$/u, 'expected one line of text')

export const startRecordSchema = z.strictObject({
  v: z.literal(1),
  node: z.string().max(64),
  log: logName,
  at: z.int().min(0),
  reason,
  former: z.array(z.strictObject({ log: logName, size: z.int().min(0) })).max(MAX_FORMER_LOGS),
})

/** An earlier audit log of this node, with the largest number of entries that it is known to have had. */
export interface FormerLog {
  readonly log: string
  readonly size: number
}

/**
 * The owner's signed statement that a node starts a new audit log and that the listed former logs have ended. Without this
 * statement, witnesses would forever treat a node whose log was lost or rolled back as a forger.
 */
export interface LogStartRecord {
  readonly owner: NodeId
  readonly node: NodeId
  readonly log: string
  readonly at: Timestamp
  readonly reason: string
  readonly former: readonly FormerLog[]
  readonly bytes: Uint8Array
}

/** @throws AskeeError `audit/reason` unless the reason is one line of 1 to 200 characters */
export function signLogStartRecord(
  owner: Identity,
  record: Omit<LogStartRecord, 'owner' | 'bytes'>,
): LogStartRecord {
  if (!reason.safeParse(record.reason).success) {
    throw new AskeeError('audit/reason', `expected a reason of one line, 1 to ${MAX_REASON} characters`)
  }
  const { node, log, at, former } = record
  const body = { v: 1, node, log, at, reason: record.reason, former: former.slice(-MAX_FORMER_LOGS) }
  return verifyLogStartRecord(signDocument(owner, DOMAIN, body))
}

/** A sentence on when and why a log began. Whoever began it chose both, so neither is verified. */
export function describeLogStart({ at, reason }: Pick<LogStartRecord, 'at' | 'reason'>): string {
  const time = new Date(at).toJSON()?.replace(/T(\d\d:\d\d).*/, ' $1 UTC') ?? 'an invalid time'
  return `The newer log states that it began at ${time}, for this reason: "${reason}"`
}

/** Parses a log start record and verifies its signature. @throws AskeeError `audit/beginning` */
export function verifyLogStartRecord(bytes: Uint8Array): LogStartRecord {
  return withErrorCode('audit/beginning', 'not a signed statement that a log begins', () => {
    const options = { maxBytes: MAX_START_RECORD_BYTES }
    const { signer, value } = verifyDocument(bytes, DOMAIN, startRecordSchema, options)
    publicKeyFromNodeId(value.node)
    const { node, log, at, reason, former } = value
    return { owner: signer, node: node as NodeId, log, at, reason, former, bytes }
  })
}
