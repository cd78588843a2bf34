import { AskeeError, type NodeId, sha256 } from '@askee/core'
import { bytesUpTo, hexId } from '@askee/core/schemas'
import { z } from 'zod'
import type { Identity } from '../identity.ts'
import { sequenceNumber, wholeNumber } from '../schemas.ts'
import { signDocument, verifyDocument } from '../signed-document.ts'
import { REVOCATION_REASONS } from './chain.ts'
import { KEY_USES, type KeyUse, ROTATING_KEY_USES } from './uses.ts'

const BUNDLE_DOMAIN = 'askee/key-bundle/1'
const REVOCATION_DOMAIN = 'askee/key-revocation/1'

const KID_BYTES = 16
const MAX_PUBLIC_KEY_BYTES = 133
/** Maximum number of key IDs that a revocation lists. Unlisted keys are still revoked by their sequence numbers. */
const MAX_KIDS = 64
export const MAX_KEY_BUNDLE_BYTES = 1024
export const MAX_REVOCATION_BYTES = 4096
/** Maximum validity of a published key, so that every revoked key expires before its revocation is forgotten. */
const MAX_LIFETIME = 400 * 86_400_000

export const bundleSchema = z.strictObject({
  v: z.literal(1),
  kid: hexId,
  use: z.enum(ROTATING_KEY_USES),
  publicKey: bytesUpTo(MAX_PUBLIC_KEY_BYTES),
  notBefore: wholeNumber,
  expires: wholeNumber,
  previous: hexId.nullable(),
  sequence: sequenceNumber,
})

export const revocationSchema = z.strictObject({
  v: z.literal(1),
  use: z.enum(KEY_USES),
  sequence: wholeNumber,
  kids: z.array(hexId).max(MAX_KIDS),
  revokedAt: wholeNumber,
  until: wholeNumber,
  reason: z.enum(REVOCATION_REASONS),
})

/** A public key with its validity period, signed by the node's identity. */
export type KeyBundle = z.output<typeof bundleSchema>
/**
 * A signed revocation of a node's keys for one purpose (`use`), up to the sequence number `sequence`. If `use` is `signing`, the
 * revocation applies to the node's identity and so to all of the node's keys.
 */
export type KeyRevocation = z.output<typeof revocationSchema>

/** The key ID: 128 bits of a digest of the key's purpose (`use`) and public key. */
export function computeKeyId(use: KeyUse, publicKey: Uint8Array): string {
  return sha256(`askee/kid/1\0${use}\0`, publicKey).toString('hex', 0, KID_BYTES)
}

export function signKeyBundle(
  identity: Identity,
  bundle: Omit<KeyBundle, 'v' | 'publicKey'> & { readonly publicKey: Uint8Array },
): Uint8Array {
  return signDocument(identity, BUNDLE_DOMAIN, { v: 1, ...bundle })
}

export function signKeyRevocation(identity: Identity, revocation: Omit<KeyRevocation, 'v'>): Uint8Array {
  const kids = revocation.kids.slice(0, MAX_KIDS)
  return signDocument(identity, REVOCATION_DOMAIN, { v: 1, ...revocation, kids })
}

/** Verifies a bundle, which `from` must have signed if it is given. Throws `keys/bundle-forged`, `codec/*` or `signature/*`. */
export function verifyKeyBundle(bytes: Uint8Array, from?: NodeId): { node: NodeId; bundle: KeyBundle } {
  const options = { maxBytes: MAX_KEY_BUNDLE_BYTES, ...(from === undefined ? {} : { signer: from }) }
  const { signer, value } = verifyDocument(bytes, BUNDLE_DOMAIN, bundleSchema, options)
  if (computeKeyId(value.use, value.publicKey) !== value.kid) {
    throw new AskeeError('keys/bundle-forged', `the key id ${value.kid} does not match its key`)
  }
  if (value.expires <= value.notBefore || value.expires - value.notBefore > MAX_LIFETIME) {
    throw new AskeeError('keys/bundle-forged', 'expected a validity of more than 0 and at most 400 days')
  }
  return { node: signer, bundle: value }
}

/** @throws AskeeError `keys/revocation-forged`, `codec/*`, `signature/*` */
export function verifyKeyRevocation(
  bytes: Uint8Array,
  from?: NodeId,
): { node: NodeId; revocation: KeyRevocation } {
  const options = { maxBytes: MAX_REVOCATION_BYTES, ...(from === undefined ? {} : { signer: from }) }
  const { signer, value } = verifyDocument(bytes, REVOCATION_DOMAIN, revocationSchema, options)
  if (value.until < value.revokedAt) {
    throw new AskeeError('keys/revocation-forged', 'it ends before it begins')
  }
  return { node: signer, revocation: value }
}
