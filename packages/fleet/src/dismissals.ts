/** The operator's decisions that alarms about projects were false. */
import type { NodeId, Timestamp } from '@askee/core'
import { type Identity, signDocument, verifyDocument } from '@askee/keys'
import { z } from 'zod'

const DOMAIN = 'askee/fleet-dismissals/1'
const MAX_BYTES = 16 * 1024
/** A policy has at most this many invitations. */
const MAX_DISMISSALS = 64

const dismissalSchema = z.strictObject({ project: z.string().max(64), at: z.number().int() })
/** Dismisses the alarms about `project` that were raised until `at`. A replay therefore cannot dismiss a later one. */
export type FleetDismissal = z.output<typeof dismissalSchema>

const documentSchema = z.strictObject({
  v: z.literal(1),
  dismissals: z.array(dismissalSchema).max(MAX_DISMISSALS),
})

/** Signs the newest dismissals. @param dismissals oldest first */
export function signDismissals(service: Identity, dismissals: readonly FleetDismissal[]): Uint8Array {
  return signDocument(service, DOMAIN, { v: 1, dismissals: dismissals.slice(-MAX_DISMISSALS) })
}

/** @throws AskeeError `signature/*`, `codec/*` */
export function verifyDismissals(bytes: Uint8Array, signer: NodeId): FleetDismissal[] {
  return verifyDocument(bytes, DOMAIN, documentSchema, { maxBytes: MAX_BYTES, signer }).value.dismissals
}

/** An open alarm about a project. */
export interface ProjectAlarm {
  readonly id: string
  readonly node: string
  readonly at: Timestamp
}

export function isDismissed({ node, at }: ProjectAlarm, dismissals: readonly FleetDismissal[]): boolean {
  return dismissals.some((dismissal) => dismissal.project === node && at <= dismissal.at)
}
