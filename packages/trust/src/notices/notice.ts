import { type NodeId, type Timestamp, toHex } from '@askee/core'
import { type Identity, signDocument, verifyDocument } from '@askee/keys'
import { z } from 'zod'
import { shortIdOf } from '../catch-up.ts'
import { isolatedUntil } from '../zones.ts'

const DOMAIN = 'askee/zone-notice/1'
export const MAX_NOTICE_ENTRIES = 64
/** Maximum size of a notice with its signature. */
export const MAX_NOTICE_BYTES = 8 * 1024

const entrySchema = z.strictObject({
  node: z
    .string()
    .regex(/^[\w-]{1,64}$/)
    .transform((id) => id as NodeId),
  zone: z.enum(['quarantined', 'isolated']),
  until: z.int().min(0),
  /** Whether the issuer serves a proof of the wrong result. */
  hasProof: z.boolean(),
})
export const noticeSchema = z
  .strictObject({
    v: z.literal(1),
    at: z.int().min(0),
    entries: z.array(entrySchema).min(1).max(MAX_NOTICE_ENTRIES),
  })
  .refine(({ at, entries }) => entries.every(({ until }) => until <= isolatedUntil(at)), 'expires too late')

export type NoticeEntry = Readonly<z.output<typeof entrySchema>>

/**
 * A requester's signed statement that it has excluded some nodes for wrong results. A notice is never changed or withdrawn: it
 * expires. So two sets of notices merge by their union.
 */
export interface ZoneNotice {
  readonly id: string
  readonly issuer: NodeId
  readonly at: Timestamp
  /** When its last entry expires. */
  readonly until: Timestamp
  readonly entries: readonly NoticeEntry[]
  readonly bytes: Uint8Array
}

export function signNotice(issuer: Identity, at: Timestamp, entries: readonly NoticeEntry[]): Uint8Array {
  const limited = entries.map((entry) => ({
    ...entry,
    until: Math.floor(Math.min(entry.until, isolatedUntil(at))),
  }))
  return signDocument(issuer, DOMAIN, { v: 1, at: Math.floor(at), entries: limited })
}

export function noticeIdOf(bytes: Uint8Array): string {
  return toHex(shortIdOf(bytes))
}

/** @throws AskeeError `codec/*`, `signature/*` */
export function verifyNotice(bytes: Uint8Array): ZoneNotice {
  const { signer, value } = verifyDocument(bytes, DOMAIN, noticeSchema, { maxBytes: MAX_NOTICE_BYTES })
  const { at, entries } = value
  const until = Math.max(...entries.map((entry) => entry.until))
  // A copy, so that a stored notice does not retain the whole response in which it arrived.
  return { id: noticeIdOf(bytes), issuer: signer, at, until, entries, bytes: new Uint8Array(bytes) }
}

const MAX_CLOCK_SKEW = 300_000

export function isNoticeCurrent({ at, until }: ZoneNotice, now: Timestamp): boolean {
  return at <= now + MAX_CLOCK_SKEW && now < until
}
