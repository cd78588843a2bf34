import type { ConsentRegistry } from '@askee/consent'
import type { Mesh } from '@askee/core'
import { createInvitationService, type InvitationService, invitationsStateSchema } from '@askee/discovery'
import type { AgentContext } from '../../runtime/context.ts'
import { openDisposableStateFile } from '../../runtime/state-files.ts'

/** Opens the store of this node's own invitations, and of the bootstrap peers named in received invitations. */
export function openInvitationStore(
  base: AgentContext,
  mesh: Mesh,
  consents: Pick<ConsentRegistry, 'list'>,
): InvitationService {
  const { clock, timers, logger, init } = base
  // If the file is damaged, the codes that were handed out stop working. New ones can be created.
  const memory = openDisposableStateFile(base, 'invitations', invitationsStateSchema)
  const answerTo = (invitation: string): 'none' | 'yes' | 'no' => {
    const phase = consents.list().find(({ id }) => id === invitation)?.phase
    if (phase === 'invited' || phase === 'reviewed') return 'none'
    return phase === 'granted' || phase === 'renewed' || phase === 'suspended' ? 'yes' : 'no'
  }
  const isDeclaredReachable = init.relay === 'on' || (init.announce ?? []).length > 0
  return createInvitationService({ mesh, clock, timers, logger, memory, answerTo, isDeclaredReachable })
}
