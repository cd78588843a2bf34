import { AskeeError, type NodeId, type Timestamp } from '@askee/core'
import { bytesUpTo } from '@askee/core/schemas'
import { z } from 'zod'
import type { Identity } from '../identity.ts'
import { nodeIdSchema, wholeNumber } from '../schemas.ts'
import { signDocument, verifyDocument } from '../signed-document.ts'

const ADOPTION_DOMAIN = 'askee/owner-root-adoption/1'
const CERTIFICATE_DOMAIN = 'askee/owner-root-certificate/1'
const REVOCATION_DOMAIN = 'askee/owner-root-void/1'

export const MAX_BODY_BYTES = 256
/** Maximum size of an identity revocation, which embeds the node's signed adoption of the owner root. */
export const MAX_IDENTITY_REVOCATION_BYTES = 1024
const MAX_ADOPTION_BYTES = 512

export const adoptionSchema = z.strictObject({ v: z.literal(1), root: nodeIdSchema, at: wholeNumber })
export const certificateSchema = z.strictObject({ v: z.literal(1), node: nodeIdSchema, at: wholeNumber })
export const revocationSchema = z.strictObject({
  v: z.literal(1),
  node: nodeIdSchema,
  /** The node's signed statement that this owner root may revoke it. It is embedded so that a verifier needs no other data. */
  adoption: bytesUpTo(MAX_ADOPTION_BYTES),
  at: wholeNumber,
  reason: z.enum(['compromised', 'lost', 'ended']),
})

export type IdentityRevocationReason = z.output<typeof revocationSchema>['reason']

/** A verified, permanent revocation of a node's identity by its owner root. */
export interface IdentityRevocation {
  readonly node: NodeId
  readonly root: NodeId
  readonly at: Timestamp
  readonly reason: IdentityRevocationReason
}

/**
 * Signs an adoption: a node's statement that an owner root may revoke the node. An adoption is permanent, because otherwise a
 * thief of the node's key could withdraw the adoption to escape revocation.
 */
export function signAdoption(node: Identity, root: NodeId, at: Timestamp): Uint8Array {
  return signDocument(node, ADOPTION_DOMAIN, { v: 1, root, at })
}

/**
 * Verifies a node's signed adoption of an owner root, and returns both IDs.
 * @throws AskeeError `codec/*`, `signature/*`
 */
export function verifyAdoption(bytes: Uint8Array): { readonly node: NodeId; readonly root: NodeId } {
  const options = { maxBytes: MAX_BODY_BYTES }
  const { signer, value } = verifyDocument(bytes, ADOPTION_DOMAIN, adoptionSchema, options)
  return { node: signer, root: value.root }
}

/** Signs the owner root's statement that a node belongs to the root's owner. */
export function certifyNode(root: Identity, node: NodeId, at: Timestamp): Uint8Array {
  return signDocument(root, CERTIFICATE_DOMAIN, { v: 1, node, at })
}

/**
 * Verifies the output of `certifyNode`.
 * @throws AskeeError `codec/*`, `signature/*`
 */
export function verifyNodeOwnership(bytes: Uint8Array): Omit<IdentityRevocation, 'reason'> {
  const options = { maxBytes: MAX_BODY_BYTES }
  const { signer, value } = verifyDocument(bytes, CERTIFICATE_DOMAIN, certificateSchema, options)
  return { node: value.node, root: signer, at: value.at }
}

/**
 * Signs the identity revocation of a node that adopted this owner root, for example after the node's machine was lost.
 * @param adoption the node's signed statement that the root may revoke the node
 * @throws AskeeError `keys/not-adopted` if the node adopted another root
 */
export function signIdentityRevocation(
  root: Identity,
  adoption: Uint8Array,
  init: { readonly at: Timestamp; readonly reason: IdentityRevocationReason },
): Uint8Array {
  const { node } = adoptedBy(root.id, adoption)
  return signDocument(root, REVOCATION_DOMAIN, { v: 1, node, adoption, ...init })
}

/**
 * Verifies an identity revocation. It is self-contained, with the signatures of both the root and the node.
 * @throws AskeeError `keys/not-adopted` if the node did not adopt that root, `codec/*`, `signature/*`
 */
export function verifyIdentityRevocation(bytes: Uint8Array): IdentityRevocation {
  const options = { maxBytes: MAX_IDENTITY_REVOCATION_BYTES }
  const { signer: root, value } = verifyDocument(bytes, REVOCATION_DOMAIN, revocationSchema, options)
  const { node } = adoptedBy(root, value.adoption)
  if (node !== value.node) {
    throw new AskeeError('keys/not-adopted', `${value.node} did not adopt the root ${root}; ${node} did`)
  }
  return { node, root, at: value.at, reason: value.reason }
}

function adoptedBy(root: NodeId, adoption: Uint8Array): { readonly node: NodeId } {
  const adopted = verifyAdoption(adoption)
  if (adopted.root === root) return adopted
  throw new AskeeError('keys/not-adopted', `${adopted.node} adopted the root ${adopted.root}, not ${root}`)
}
