import type { ConsentRegistry } from '@askee/consent'
import type { Mesh } from '@askee/core'
import { openStateFile } from '@askee/data-directory'
import { createInvitationService, type InvitationService, invitationsStateSchema } from '@askee/discovery'
import type { AgentContext } from '../../runtime/context.ts'

/** Opens the store of this node's own invitations, and of the bootstrap peers named in received invitations. */
export function openInvitationStore(
  base: AgentContext,
  mesh: Mesh,
  consents: Pick<ConsentRegistry, 'list'>,
): InvitationService {
  const { clock, timers, logger } = base
  const file = openStateFile(base, 'invitations', invitationsStateSchema)
  const memory = {
    read: () => {
      const stored = file.read()
      // If the file is damaged, the codes that were handed out stop working. New ones can be created.
      return stored === 'damaged' ? undefined : stored
    },
    write: file.write,
  }
  const answerTo = (invitation: string): 'none' | 'yes' | 'no' => {
    const phase = consents.list().find(({ id }) => id === invitation)?.phase
    if (phase === 'invited' || phase === 'reviewed') return 'none'
    return phase === 'granted' || phase === 'renewed' || phase === 'suspended' ? 'yes' : 'no'
  }
  return createInvitationService({ mesh, clock, timers, logger, memory, answerTo })
}
