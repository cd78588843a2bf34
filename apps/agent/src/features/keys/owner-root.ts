import type { OwnerRootView } from '@askee/client'
import { AskeeError, type AuditSink, type Clock, decode, encode, type NodeId } from '@askee/core'
import { OWNER_ROOT_SECRET_NAME } from '@askee/data-directory'
import {
  type Identity,
  type IdentityRevocation,
  type KeyStore,
  publicKeyFromNodeId,
  signAdoption,
  verifyAdoption,
  verifyNodeOwnership,
} from '@askee/keys'
import { z } from 'zod'

export interface OwnerRootComponents {
  readonly identity: Identity
  readonly store: KeyStore
  readonly audit: AuditSink
  readonly clock: Clock
}

/** The binding of this node to its owner's root key. The root's private key is never on this machine. */
export interface OwnerRootBinding extends OwnerRootView {
  readonly root: NodeId
}

export interface OwnerRootService {
  /** The current binding, or null if there is none. */
  tie(): OwnerRootBinding | null
  /**
   * Signs this node's adoption of an owner root: a permanent statement that the root may revoke this node's identity. The
   * adoption is recorded in the audit log first.
   */
  adopt(root: NodeId): Promise<Uint8Array>
  /**
   * Verifies and stores two documents: the owner root's certificate for this node, and this node's adoption of that root.
   * @throws AskeeError `agent/owner-root` if either names another node or root, `codec/*`, `signature/*`
   */
  keep(certificate: Uint8Array, adoption: Uint8Array): Promise<OwnerRootBinding>
  /**
   * Publishes the revocation of any node's identity. The revocation must be signed by that node's owner root.
   * @throws AskeeError with the same codes as `RevocationPublisher.publish`
   */
  publish(document: Uint8Array): Promise<IdentityRevocation>
}

const MAX_BYTES = 4096
const storedSchema = z.strictObject({
  v: z.literal(1),
  certificate: z.instanceof(Uint8Array),
  adoption: z.instanceof(Uint8Array),
})

/** Loads the stored binding. @throws AskeeError as `OwnerRootService.keep` */
export async function openOwnerRoot(
  components: OwnerRootComponents,
): Promise<Omit<OwnerRootService, 'publish'>> {
  const { identity, store, audit, clock } = components
  const verifyBinding = (certificate: Uint8Array, adoption: Uint8Array): OwnerRootBinding => {
    const certified = verifyNodeOwnership(certificate)
    const adopted = verifyAdoption(adoption)
    if (certified.node !== identity.id || adopted.node !== identity.id || certified.root !== adopted.root) {
      throw new AskeeError(
        'agent/owner-root',
        `expected ${identity.id} and its root to name each other, received ${certified.root} for ${certified.node} and ${adopted.node} for ${adopted.root}`,
      )
    }
    return { root: certified.root, certifiedAt: certified.at }
  }
  const stored = await store.read(OWNER_ROOT_SECRET_NAME)
  let current: OwnerRootBinding | null = null
  if (stored !== undefined) {
    const { certificate, adoption } = decode(stored, storedSchema, MAX_BYTES)
    current = verifyBinding(certificate, adoption)
  }

  return {
    tie: () => current,
    async adopt(root) {
      // Throws if it is not a valid ID.
      publicKeyFromNodeId(root)
      await audit.append({
        action: 'key.root-adopted',
        subject: 'system',
        outcome: 'done',
        content: { root },
      })
      return signAdoption(identity, root, clock.now())
    },
    async keep(certificate, adoption) {
      const binding = verifyBinding(certificate, adoption)
      await store.replace(OWNER_ROOT_SECRET_NAME, encode({ v: 1, certificate, adoption }))
      current = binding
      return binding
    },
  }
}
