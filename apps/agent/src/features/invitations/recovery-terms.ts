import { errorText } from '@askee/core'
import type { NodeContext } from '@askee/data-directory'
import type { InvitationService } from '@askee/discovery'
import type { TrustStore } from '@askee/trust'
import { z } from 'zod'
import { openDisposableStateFile } from '../../runtime/state-files.ts'

/** The requester's part of the terms' line `Recovery`: a project keeps its volunteers' fragments, however they came. */
export interface RecoveryTerms {
  /** Whether this node is a project: it has signed terms, or has volunteers. */
  areOffered(): boolean
  /** Records that this node has signed terms, because its volunteers outlast their invitation. */
  offer(): void
}

export function openRecoveryTerms(
  components: NodeContext & { readonly invitations: InvitationService; readonly trust: TrustStore },
): RecoveryTerms {
  const { invitations, trust, logger } = components
  const file = openDisposableStateFile(components, 'recovery-terms', z.literal(true))
  let isProject = file.read() === true

  function offer(): void {
    if (isProject) return
    isProject = true
    logger.info(
      {},
      "this project keeps its volunteers' encrypted backups; to stop that: askee personality fragments off",
    )
    try {
      file.write(true)
    } catch (error) {
      logger.warn({ error: errorText(error) }, 'could not record that this computer runs a project')
    }
  }

  return {
    offer,
    areOffered() {
      // An older version may have made the invitations, and volunteers may write their own terms.
      const hasInvited = (): boolean => invitations.hasIssued() || trust.volunteers.all().length > 0
      if (!isProject && hasInvited()) offer()
      return isProject
    },
  }
}
