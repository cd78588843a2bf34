import { type NodeId, sha256, type Timestamp } from '@askee/core'
import { type Identity, signDocument, verifyDocument } from '@askee/keys'
import { z } from 'zod'
import { FRAGMENT_KIND_NAMES, type FragmentKind } from './kinds.ts'

const DOMAIN = 'askee/fragment/1'
/** Maximum size of a fragment's body. */
export const MAX_BODY_BYTES = 16 * 1024
/** Maximum size of a signed fragment, including signer and signature. */
export const MAX_FRAGMENT_BYTES = MAX_BODY_BYTES + 256
const MAX_FIELDS = 4

export const fragmentSchema = z.strictObject({
  v: z.literal(1),
  /** The only node that may ask peers to store the fragment, so that others cannot extend its lifetime by resending it. */
  node: z.string().max(64),
  kind: z.enum(FRAGMENT_KIND_NAMES),
  at: z.number().int().min(0).max(Number.MAX_SAFE_INTEGER),
  /** The fragment's encrypted values by field name. Each field has its own key. */
  fields: z
    .record(z.string().regex(/^[a-z]{1,16}$/), z.instanceof(Uint8Array))
    .refine((fields) => Object.keys(fields).length <= MAX_FIELDS, `expected at most ${MAX_FIELDS} fields`),
})

export interface Fragment {
  readonly owner: NodeId
  readonly node: NodeId
  readonly kind: FragmentKind
  /** When the fragment was signed. A newer fragment replaces an older one of the same owner and kind. */
  readonly at: Timestamp
  readonly fields: Readonly<Record<string, Uint8Array>>
  readonly bytes: Uint8Array
}

/** Signs a fragment with the key of its owner (such as a personality), who keeps that key when moving to another node. */
export function signFragment(
  owner: Identity,
  { node, kind, at, fields }: Pick<Fragment, 'node' | 'kind' | 'at' | 'fields'>,
): Uint8Array {
  return signDocument(owner, DOMAIN, { v: 1, node, kind, at, fields })
}

/**
 * Parses a fragment and verifies its signature.
 * @throws AskeeError `codec/*`, `signature/*`
 */
export function verifyFragment(bytes: Uint8Array): Fragment {
  const { signer, value } = verifyDocument(bytes, DOMAIN, fragmentSchema, { maxBytes: MAX_BODY_BYTES })
  return { ...value, owner: signer, node: value.node as NodeId, bytes }
}

/** A fragment's 32-byte key in the DHT. The nodes closest to this key store the fragment. */
export function fragmentDhtKey(owner: NodeId, kind: FragmentKind): Uint8Array {
  return sha256(`${DOMAIN}\0${owner}\0${kind}`)
}
