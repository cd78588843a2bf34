import type { NodeId } from '@askee/core'
import { z } from 'zod'
import type { Identity } from '../identity.ts'
import { nodeIdSchema, sequenceNumber, wholeNumber } from '../schemas.ts'
import { signDocument, verifyDocument } from '../signed-document.ts'

const ALERT_DOMAIN = 'askee/paranoid-alert/1'
const MAX_ALERT_BYTES = 1024

const alertSchema = z.strictObject({
  v: z.literal(1),
  action: z.enum(['enter', 'leave']),
  /** The node that the alert is meant for, so that it cannot be replayed to another node. */
  node: nodeIdSchema,
  /** The alert's sequence number, which must be higher than that of every earlier alert. */
  sequence: sequenceNumber,
  at: wholeNumber,
  /** A human-readable reason. */
  reason: z.string().max(200),
})

/** An order for a node to enter or leave paranoid mode. */
export type ParanoidAlert = Readonly<Omit<z.output<typeof alertSchema>, 'v'>>

/** Signs an order to enter or leave paranoid mode. Take its sequence number from `SecureMessaging.nextAlert`. */
export function signAlert(identity: Identity, alert: ParanoidAlert): Uint8Array {
  return signDocument(identity, ALERT_DOMAIN, { v: 1, ...alert })
}

/** @throws AskeeError `codec/*`, `signature/*` */
export function verifyAlert(bytes: Uint8Array): { signer: NodeId; alert: ParanoidAlert } {
  const { signer, value } = verifyDocument(bytes, ALERT_DOMAIN, alertSchema, { maxBytes: MAX_ALERT_BYTES })
  const { v: _, ...alert } = value
  return { signer, alert }
}
