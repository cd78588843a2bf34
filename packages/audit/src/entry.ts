import {
  AskeeError,
  type AuditEvent,
  bytesEqual,
  decode,
  encode,
  parse,
  sha256,
  type Timestamp,
} from '@askee/core'
import { exactBytes } from '@askee/core/schemas'
import { z } from 'zod'

/** Maximum size of an event's content, in canonical encoding. */
export const MAX_CONTENT_BYTES = 16 * 1024
export const MAX_ENTRY_BYTES = 1024
/** Maximum size of a decrypted content, including its salt and subject. */
export const MAX_DECRYPTED_CONTENT_BYTES = MAX_CONTENT_BYTES + 1024
export const SALT_BYTES = 16
const ENTRY_VERSION = 1

const action = z
  .string()
  .max(64)
  .regex(/^[a-z][a-z0-9-]*\.[a-z][a-z0-9-]*$/, 'expected an action like consent.granted')
const outcome = z.enum(['done', 'refused', 'failed'])
const scalar = z.union([z.string(), z.number(), z.boolean(), z.null()])

const eventSchema = z.strictObject({
  action,
  subject: z.string().min(1).max(255),
  outcome,
  content: z.record(z.string().min(1).max(64), scalar),
})

const entrySchema = z.strictObject({
  v: z.literal(ENTRY_VERSION),
  at: z.int().min(0),
  action,
  outcome,
  content: exactBytes(32, 'expected 32 bytes'),
})

const contentSchema = z.strictObject({
  salt: exactBytes(SALT_BYTES, 'expected 16 bytes'),
  subject: z.string(),
  content: z.record(z.string(), scalar),
})

/** A leaf of the log's Merkle tree. Action, outcome and time are plaintext; the event's other fields are only hashed. */
export interface LogEntry {
  readonly at: Timestamp
  readonly action: string
  readonly outcome: AuditEvent['outcome']
  /** SHA-256 of the event's salted content. The salt stays secret, so the content cannot be guessed from the hash. */
  readonly content: Uint8Array
}

/** @throws AskeeError `audit/event` if the event is invalid or too large */
export function assertValidAuditEvent(event: AuditEvent): void {
  try {
    parse(event, eventSchema)
  } catch (cause) {
    throw new AskeeError('audit/event', `invalid act: ${(cause as Error).message}`, {}, { cause })
  }
  const { byteLength } = encode(event.content)
  if (byteLength > MAX_CONTENT_BYTES) {
    throw new AskeeError(
      'audit/event',
      `the content of an act has at most ${MAX_CONTENT_BYTES} bytes, received ${byteLength}`,
    )
  }
}

/** Splits an event into its Merkle tree entry and its salted content, which the caller must encrypt. */
export function composeLogEntry(
  event: AuditEvent,
  at: Timestamp,
  salt: Uint8Array,
): { entry: Uint8Array; content: Uint8Array } {
  const content = encode({ salt, subject: event.subject, content: event.content })
  const { action, outcome } = event
  return { entry: encode({ v: ENTRY_VERSION, at, action, outcome, content: commitment(content) }), content }
}

/** @throws AskeeError `codec/*` if the bytes are not a valid entry */
export function parseEntry(bytes: Uint8Array): LogEntry {
  const { v: _, ...entry } = decode(bytes, entrySchema, MAX_ENTRY_BYTES)
  return entry
}

/**
 * Decodes an event from its decrypted content, after checking the content against the hash in its log entry.
 * @throws AskeeError `codec/*`, or `audit/content` on a mismatch
 */
export function parseEventContent(bytes: Uint8Array, entry: LogEntry): AuditEvent {
  if (!bytesEqual(commitment(bytes), entry.content)) {
    throw new AskeeError('audit/content', 'the content is not the one that the log committed to')
  }
  const { subject, content } = decode(bytes, contentSchema, MAX_DECRYPTED_CONTENT_BYTES)
  return { action: entry.action as AuditEvent['action'], subject, outcome: entry.outcome, content }
}

function commitment(content: Uint8Array): Uint8Array {
  return new Uint8Array(sha256('askee/audit/content/1\0', content))
}
