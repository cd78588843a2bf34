import type { ConsentRegistry } from '@askee/consent'
import type { Mesh } from '@askee/core'
import { createInvitations, type Invitations, rememberedSchema } from '@askee/discovery'
import type { AgentContext } from '../../runtime/context.ts'
import { stateFile } from '../../runtime/state-file.ts'

/** Invitations of this node and the first peers of those that were opened here. */
export function openInvitations(
  base: AgentContext,
  mesh: Mesh,
  consents: Pick<ConsentRegistry, 'list'>,
): Invitations {
  const { clock, timers, logger } = base
  const file = stateFile(base, 'invitations', rememberedSchema)
  const memory = {
    read: () => {
      const kept = file.read()
      // Codes that were handed out lead nowhere then; new ones can be made.
      return kept === 'damaged' ? undefined : kept
    },
    write: file.write,
  }
  const answerTo = (invitation: string): 'none' | 'yes' | 'no' => {
    const phase = consents.list().find(({ id }) => id === invitation)?.phase
    if (phase === 'invited' || phase === 'reviewed') return 'none'
    return phase === 'granted' || phase === 'renewed' || phase === 'suspended' ? 'yes' : 'no'
  }
  return createInvitations({ mesh, clock, timers, logger, memory, answerTo })
}
