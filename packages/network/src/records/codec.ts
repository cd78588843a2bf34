import {
  AskeeError,
  errorText,
  MAX_RECORD_BYTES,
  type NodeId,
  type RecordKey,
  type SignedRecord,
  utf8,
} from '@askee/core'
import { type Identity, signDocument, verifyDocument } from '@askee/keys'
import { z } from 'zod'
import { DHT_NAMESPACE } from '../defaults.ts'

const DOMAIN = 'askee/record/1'
const NAMESPACE = /^[a-z0-9-]{1,32}$/
/** Valid record names. Only visible ASCII is allowed, because DHT keys are compared byte by byte. */
const NAME = /^[!-~]{1,128}$/

export const bodySchema = z.strictObject({
  namespace: z.string().regex(NAMESPACE),
  name: z.string().regex(NAME),
  value: z.instanceof(Uint8Array),
  sequence: z.int().nonnegative(),
  expires: z.int().nonnegative(),
})

/** A verified record together with its encoded bytes. */
export interface StoredRecord {
  readonly record: SignedRecord
  readonly bytes: Uint8Array
}

export function invalidRecordError(message: string, options?: ErrorOptions): AskeeError {
  return new AskeeError('mesh/invalid-record', message, {}, options)
}

export function staleRecordError(current: SignedRecord, offered: SignedRecord): AskeeError {
  const message = `expected a sequence above ${current.sequence}, received ${offered.sequence}`
  return new AskeeError('mesh/stale-record', message)
}

function assertRecordSize({ byteLength }: Uint8Array): void {
  if (byteLength > MAX_RECORD_BYTES)
    throw invalidRecordError(`expected at most ${MAX_RECORD_BYTES} bytes, received ${byteLength}`)
}

/**
 * Returns the DHT key `/askee/<namespace>/<owner>/<name>`. The key includes the owner, so only the owner can write to it.
 * @throws AskeeError `mesh/invalid-record` if a part contains invalid characters
 */
export function toDhtKey(key: RecordKey): Uint8Array {
  if (!NAMESPACE.test(key.namespace) || !NAME.test(key.name)) {
    throw invalidRecordError(
      `expected a namespace like ${NAMESPACE} and a name like ${NAME}, received ${key.namespace} and ${key.name}`,
    )
  }
  return utf8(`/${DHT_NAMESPACE}/${key.namespace}/${key.owner}/${key.name}`)
}

/**
 * Signs and encodes a record.
 * @throws AskeeError `mesh/invalid-record` if it does not match the schema or is too large
 */
export function encodeRecord(identity: Identity, draft: Omit<SignedRecord, 'owner'>): StoredRecord {
  const parsed = bodySchema.safeParse(draft)
  if (!parsed.success) {
    const issue = parsed.error.issues[0]
    throw invalidRecordError(`${issue?.path.join('.')}: ${issue?.message}`)
  }
  const bytes = signDocument(identity, DOMAIN, parsed.data)
  assertRecordSize(bytes)
  return { record: { ...parsed.data, owner: identity.id }, bytes }
}

/**
 * Parses and verifies a record found under `key`.
 * @param now ms since 1970; an expired record is refused
 * @throws AskeeError `mesh/invalid-record`
 */
export function decodeRecord(key: Uint8Array, bytes: Uint8Array, now: number): StoredRecord {
  assertRecordSize(bytes)
  const { signer, value } = verified(bytes)
  const record: SignedRecord = { ...value, owner: signer }
  if (Buffer.compare(toDhtKey(record), key) !== 0)
    throw invalidRecordError(`a record of ${signer} is stored under a key that is not its own`)
  if (record.expires <= now) throw invalidRecordError('the record has expired')
  return { record, bytes }
}

function verified(bytes: Uint8Array): { signer: NodeId; value: z.output<typeof bodySchema> } {
  try {
    return verifyDocument(bytes, DOMAIN, bodySchema, { maxBytes: MAX_RECORD_BYTES })
  } catch (cause) {
    throw invalidRecordError(errorText(cause), { cause })
  }
}

/**
 * Whether `a` replaces `b`. The higher sequence number wins. If a faulty owner used a sequence number twice, the record whose
 * encoded bytes sort last wins, so that all nodes keep the same record.
 */
export function isNewerRecord(a: StoredRecord, b: StoredRecord): boolean {
  const difference = a.record.sequence - b.record.sequence
  return difference === 0 ? Buffer.compare(a.bytes, b.bytes) > 0 : difference > 0
}

/** Returns the record that supersedes all the others. */
export function selectNewestRecord(records: readonly StoredRecord[]): StoredRecord | undefined {
  let best: StoredRecord | undefined
  for (const record of records) if (best === undefined || isNewerRecord(record, best)) best = record
  return best
}
