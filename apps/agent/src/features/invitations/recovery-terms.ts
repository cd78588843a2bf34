import type { NodeContext } from '@askee/data-directory'
import { z } from 'zod'
import { openDisposableStateFile } from '../../runtime/state-files.ts'

/** Whether this project has offered to keep recovery fragments on disk. Invitations of 0.4.0 and earlier did not. */
export interface RecoveryTerms {
  areOffered(): boolean
  /** @throws AskeeError `agent/not-written` */
  offer(): void
}

export function openRecoveryTerms(context: NodeContext): RecoveryTerms {
  const file = openDisposableStateFile(context, 'recovery-terms', z.literal(true))
  let areOffered = file.read() === true
  return {
    areOffered: () => areOffered,
    offer() {
      if (!areOffered) file.write(true)
      areOffered = true
    },
  }
}
