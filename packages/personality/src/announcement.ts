import type { NodeId, Timestamp } from '@askee/core'
import { type Identity, signDocument, verifyDocument } from '@askee/keys'
import { z } from 'zod'
import { deriveSigningIdentity, genesisHash, type PersonalityGenesis } from './genesis.ts'

const DOMAIN = 'askee/personality/1'
export const MAX_ANNOUNCEMENT_BODY_BYTES = 384
/** Maximum size including signer and signature. */
export const MAX_ANNOUNCEMENT_BYTES = MAX_ANNOUNCEMENT_BODY_BYTES + 256

export const announcementSchema = z.strictObject({
  v: z.literal(1),
  node: z.string().max(64),
  to: z.string().max(64).nullable(),
  birth: z.number().int().min(0).nullable(),
  hash: z.string().regex(/^[0-9a-f]{64}$/),
  since: z.number().int().min(0),
})

/** A personality's signed statement of which node it runs on. */
export interface PersonalityAnnouncement {
  readonly personality: NodeId
  /** The node that the personality runs on. If announcements conflict, the one with the latest `since` wins. */
  readonly node: NodeId
  readonly since: Timestamp
  /** The recipient, who can later show the announcement as proof of having met this personality. Null if it is public. */
  readonly to: NodeId | null
  readonly birth: Timestamp | null
  /** The personality's `genesisHash`. */
  readonly hash: string
  readonly bytes: Uint8Array
}

/** What is derived from each genesis record. A requester greets each of its volunteers, and deriving costs more than signing. */
const derived = new WeakMap<PersonalityGenesis, { readonly hash: string; readonly signer: Identity }>()

export function signAnnouncement(
  genesis: PersonalityGenesis,
  node: NodeId,
  to: NodeId | null,
  since: Timestamp = genesis.since,
): Uint8Array {
  const { seed, birth } = genesis
  const { hash, signer } = derived.get(genesis) ?? {
    hash: genesisHash(seed),
    signer: deriveSigningIdentity(seed),
  }
  derived.set(genesis, { hash, signer })
  return signDocument(signer, DOMAIN, { v: 1, node, to, birth, hash, since })
}

/**
 * Decodes an announcement and verifies its signature.
 * @throws AskeeError `codec/*`, `signature/*`
 */
export function verifyAnnouncement(bytes: Uint8Array): PersonalityAnnouncement {
  const { signer, value } = verifyDocument(bytes, DOMAIN, announcementSchema, {
    maxBytes: MAX_ANNOUNCEMENT_BODY_BYTES,
  })
  return { ...value, node: value.node as NodeId, to: value.to as NodeId | null, personality: signer, bytes }
}
