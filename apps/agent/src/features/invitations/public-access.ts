import {
  type Application,
  invitationKeyOf,
  isInvitationProof,
  publicSecretOf,
} from '@askee/compute-protocol/admission'
import type { NodeId } from '@askee/core'
import type { InvitationService, PublicInvitation } from '@askee/discovery'

/**
 * Returns the state of the best public invitation that a node has, if it has one. A node shows that by a proof in its application,
 * or by naming the invitation's digest when its user agrees. Agents and published pages of 0.7.0 do only the latter.
 */
export function checkPublicInvitation(
  invitations: Pick<InvitationService, 'listPublic'>,
  requester: NodeId,
  node: NodeId,
  presented: Application['invitations'],
): 'valid' | 'ended' | undefined {
  const isProven = ({ manifest }: PublicInvitation): boolean => {
    const secret = publicSecretOf(manifest)
    const own = invitationKeyOf(secret)
    return presented.some(
      ({ key, proof }) => key === own && isInvitationProof(proof, secret, requester, node),
    )
  }
  const held = invitations.listPublic().filter((one) => one.wasAcceptedBy(node) || isProven(one))
  if (held.length === 0) return undefined
  return held.some(({ isValid }) => isValid) ? 'valid' : 'ended'
}
