import { type Milliseconds, type NodeId, sha256, type Timestamp } from '@askee/core'
import { DAY } from '@askee/core/units'
import { type Identity, signDocument, verifyDocument } from '@askee/keys'
import { z } from 'zod'

const DOMAIN = 'askee/lasting-fragment/1'
/** Maximum size of the content before encryption. */
export const MAX_LASTING_CONTENT_BYTES = 31 * 1024
/** Maximum size of the signed document. */
export const MAX_LASTING_FRAGMENT_BYTES = 32 * 1024
export const LASTING_FRAGMENT_COPIES = 5
/** Counted from the signature, so that nobody but the owner can extend it. */
export const LASTING_FRAGMENT_LIFETIME: Milliseconds = 35 * DAY
const MAX_CLOCK_SKEW: Milliseconds = DAY

export const lastingFragmentSchema = z.strictObject({
  v: z.literal(1),
  at: z.number().int().min(0),
  sealed: z.instanceof(Uint8Array).nullable(),
})

/** A fragment that holders store on disk, and replicate while its owner is gone. */
export interface LastingFragment {
  readonly owner: NodeId
  /** When it was signed. A later fragment of the same owner replaces it. */
  readonly at: Timestamp
  /** The encrypted content, or null for a withdrawal, which outlives all earlier versions. */
  readonly sealed: Uint8Array | null
  readonly bytes: Uint8Array
}

export function signLastingFragment(
  owner: Identity,
  at: Timestamp,
  sealed: Uint8Array | null,
): LastingFragment {
  return { owner: owner.id, at, sealed, bytes: signDocument(owner, DOMAIN, { v: 1, at, sealed }) }
}

/** @throws AskeeError `codec/*`, `signature/*` */
export function verifyLastingFragment(bytes: Uint8Array): LastingFragment {
  const { signer, value } = verifyDocument(bytes, DOMAIN, lastingFragmentSchema, {
    maxBytes: MAX_LASTING_FRAGMENT_BYTES,
  })
  return { owner: signer, at: value.at, sealed: value.sealed, bytes }
}

export function lastingDhtKey(owner: NodeId): Uint8Array {
  return sha256(`${DOMAIN}\0${owner}`)
}

/** Whether a time is further ahead than two working clocks differ. */
export function isPostdated(at: Timestamp, now: Timestamp): boolean {
  return at > now + MAX_CLOCK_SKEW
}

export function isCurrent({ at }: LastingFragment, now: Timestamp): boolean {
  return !isPostdated(at, now) && now < at + LASTING_FRAGMENT_LIFETIME
}
