import type { NodeId, ProtocolLimits, ProtocolName } from '@askee/core'
import { type Identity, signDocument, verifyDocument } from '@askee/keys'
import { z } from 'zod'
import { MAX_OBJECT_BYTES } from './sealing.ts'
import { FAILOVER_RECORD_NAMES, isBackupObjectName } from './target.ts'

/** The protocol for storing backups on a peer. */
export const BACKUP_HOSTING_PROTOCOL: ProtocolName = '/askee/recovery/objects/1'

/** Piece names sort before this string and generation names after it, so a listing that starts here has only generations. */
export const GENERATION_LISTING_START = 'g'
/** Maximum number of object names in one message. That many names take about 128 KiB. */
export const MAX_NAMES_PER_MESSAGE = 1900
export const MAX_TICKET_BYTES = 512

/** Limits of the backup hosting protocol. The rate limit is high, because writes are sequential and restores should be fast. */
export const BACKUP_HOSTING_LIMITS: ProtocolLimits = {
  maxRequestBytes: MAX_OBJECT_BYTES + 2 * MAX_TICKET_BYTES,
  maxResponseBytes: MAX_OBJECT_BYTES,
  ratePerSecond: 2000,
  burst: 4000,
  concurrency: 4,
}

const name = z.string().max(64).refine(isBackupObjectName, 'expected the name of an object')
export const objectNamesSchema = z.array(name).max(MAX_NAMES_PER_MESSAGE)
const objectName = z.union([name, z.enum(FAILOVER_RECORD_NAMES)])
const bytes = z.custom<Uint8Array>((value) => value instanceof Uint8Array)

export const hostingRequestSchema = z.strictObject({
  /** Proves that the sender has the recovery key. */
  ticket: bytes,
  act: z.discriminatedUnion('do', [
    /** Asks for the object names that sort after `after`. */
    z.strictObject({ do: z.literal('list'), after: z.string().max(64) }),
    z.strictObject({ do: z.literal('get'), name: objectName }),
    z.strictObject({
      do: z.literal('put'),
      name: objectName,
      bytes: bytes.refine((b) => b.byteLength <= MAX_OBJECT_BYTES),
    }),
    z.strictObject({ do: z.literal('remove'), names: objectNamesSchema }),
    /** Asks whether the node that owns the backups is connected to the host. */
    z.strictObject({ do: z.literal('sees-owner') }),
  ]),
})
export type HostingOperation = z.input<typeof hostingRequestSchema>['act']

const TICKET = 'askee/backup-access/1'
export const ticketSchema = z.strictObject({ from: z.string().max(64), to: z.string().max(64) })

/** Creates a ticket, signed with the recovery key, that lets the peer `from` access the key's backups on the host `to`. */
export function signBackupAccessTicket(key: Identity, from: NodeId, to: NodeId): Uint8Array {
  return signDocument(key, TICKET, { from, to })
}

/**
 * Whether a ticket lets the peer `from` access backups on the host `to`.
 * @throws AskeeError if the ticket is malformed or its signature is invalid
 */
export function isValidBackupTicket(ticket: Uint8Array, from: NodeId, to: NodeId): boolean {
  const { value } = verifyDocument(ticket, TICKET, ticketSchema, { maxBytes: MAX_TICKET_BYTES })
  return value.from === from && value.to === to
}
