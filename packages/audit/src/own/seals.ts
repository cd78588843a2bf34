import type { Clock, NodeId } from '@askee/core'
import { exactBytes, hexId } from '@askee/core/schemas'
import { computeKeyId, type Identity, publicKeyFromNodeId, signDocument, verifyDocument } from '@askee/keys'
import type { Database } from '@askee/store'
import { z } from 'zod'
import { withErrorCode } from '../errors.ts'
import type { AuditLog } from '../log.ts'

const DOMAIN = 'askee/audit/seal/1'
export const MAX_SEAL_BYTES = 512

export const sealSchema = z.strictObject({
  v: z.literal(1),
  node: z.string().max(64),
  at: z.int().min(0),
  size: z.int().min(0),
  root: exactBytes(32),
  next: hexId,
})

/**
 * An audit key's last signature before the key is destroyed. It covers the log's root hash and the ID of the next audit key.
 * Anyone who wrote down the destroyed key's ID can detect later changes to the signed entries, even by an attacker who has all
 * current keys.
 */
export interface LogSeal extends Readonly<z.output<typeof sealSchema>> {
  /** The ID of the audit key that signed this seal. */
  readonly key: string
}

export interface LogSealingComponents {
  readonly log: AuditLog
  readonly database: Database
  readonly node: NodeId
  readonly clock: Clock
}

/** Signs and stores the log's current size and root with an audit key. `next` is the ID of that key's successor. */
export function sealLog(components: LogSealingComponents, key: Identity, next: string): void {
  const { log, database, node, clock } = components
  const size = log.size()
  const statement = signDocument(key, DOMAIN, {
    v: 1,
    node,
    at: clock.now(),
    size,
    root: log.root(size),
    next,
  })
  database.prepare('INSERT INTO audit_seals (size, statement) VALUES (?, ?)').run(size, statement)
}

/** Parses a seal of the audit log and verifies its signature. @throws AskeeError `audit/seal` */
export function verifyLogSeal(bytes: Uint8Array): LogSeal {
  return withErrorCode('audit/seal', 'not a seal of a log', () => {
    const { signer, value } = verifyDocument(bytes, DOMAIN, sealSchema, { maxBytes: MAX_SEAL_BYTES })
    return { ...value, key: computeKeyId('audit', publicKeyFromNodeId(signer)) }
  })
}
