import type { ConsentRegistry } from '@askee/consent'
import type { Mesh } from '@askee/core'
import {
  createInvitationService,
  type InvitationService,
  type InvitationServiceComponents,
  invitationsStateSchema,
} from '@askee/discovery'
import type { Requester } from '@askee/requester'
import type { AgentContext } from '../../runtime/context.ts'
import { openDisposableStateFile } from '../../runtime/state-files.ts'

/** Opens the store of this node's own invitations, and of the bootstrap peers named in received invitations. */
export function openInvitationStore(
  base: AgentContext,
  mesh: Mesh,
  consents: Pick<ConsentRegistry, 'list'>,
  stun: NonNullable<InvitationServiceComponents['stun']>,
): InvitationService {
  const { clock, timers, logger, init } = base
  // If the file is damaged, the codes that were handed out stop working. New ones can be created.
  const memory = openDisposableStateFile(base, 'invitations', invitationsStateSchema)
  const find = (invitation: string) => consents.list().find(({ id }) => id === invitation)
  const answerTo = (invitation: string): 'none' | 'yes' | 'lapsed' | 'no' => {
    const { phase, claims, terms } = find(invitation) ?? {}
    if (phase === 'invited' || phase === 'reviewed') return 'none'
    if (phase === 'expired' && claims && terms?.maxRenewals) return 'lapsed'
    return phase === 'granted' || phase === 'renewed' || phase === 'suspended' ? 'yes' : 'no'
  }
  const isReached = (invitation: string): boolean => {
    const requester = find(invitation)?.manifest.requester
    return requester !== undefined && mesh.isConnected(requester)
  }
  const isDeclaredReachable = init.relay === 'on' || (init.announce ?? []).length > 0
  return createInvitationService({
    mesh,
    clock,
    timers,
    logger,
    memory,
    answerTo,
    isReached,
    isDeclaredReachable,
    stun,
  })
}

/** Ends the private invitations that were evicted from the list or lost with its file, because the user cannot withdraw them. */
export function withdrawUnlistedInvitations(
  admission: Requester['admission'],
  invitations: Pick<InvitationService, 'isOffered'>,
): void {
  for (const { id } of admission.invitations())
    if (!invitations.isOffered(id)) admission.withdrawInvitation(id)
}
