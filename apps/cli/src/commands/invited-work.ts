import type { ControlClient, OwnInvitationView } from '@askee/client'
import type { TaskKind } from '@askee/consent/terms'
import { usageError } from '../exit.ts'
import { printable } from '../terminal/output.ts'

/** What a campaign says of itself, in the very words that its volunteers agreed to. */
export interface InvitedWork {
  readonly purpose: string
  readonly kind: TaskKind
}

export interface InvitedWorkOptions extends Partial<InvitedWork> {
  /** Id of an invitation, or the beginning of it. */
  readonly invitation?: string
}

/**
 * Purpose and kind as the command line names them, or else those of an invitation: the named one, or the only one that stands.
 * @throws AskeeError `cli/usage` when that leaves a choice
 */
export async function invitedWork(
  client: Pick<ControlClient, 'invitations'>,
  said: InvitedWorkOptions,
): Promise<InvitedWork> {
  const { purpose, kind, invitation: named } = said
  if (purpose !== undefined) {
    if (named !== undefined) throw usageError('give --purpose or --invitation, not both')
    return { purpose, kind: kind ?? 'scientific-compute' }
  }
  const { kinds, purpose: agreed, id } = theOne(await client.invitations(), named)
  if (kind !== undefined && !kinds.includes(kind)) {
    throw usageError(`--kind: invitation ${id.slice(0, 8)} asks for ${kinds.join(', ')} only`)
  }
  const [only, ...others] = kinds
  if (kind === undefined && (only === undefined || others.length > 0)) {
    throw usageError(
      `invitation ${id.slice(0, 8)} asks for several kinds of work: choose one with --kind ${kinds.join('|')}`,
    )
  }
  return { purpose: agreed, kind: kind ?? (only as TaskKind) }
}

function theOne(standing: readonly OwnInvitationView[], named: string | undefined): OwnInvitationView {
  const found = standing.filter(({ id }) => id.startsWith(named ?? ''))
  const [first, ...others] = found
  if (first !== undefined && others.length === 0) return first
  if (first === undefined) {
    throw usageError(
      named === undefined
        ? 'say what the work is for with --purpose, or invite volunteers first: askee invite create'
        : `there is no valid invitation ${named}. See them with: askee invite list`,
    )
  }
  const list = found.map(({ id, purpose }) => `${id.slice(0, 8)} ("${printable(purpose)}")`).join(', ')
  throw usageError(`there are several valid invitations: name one with --invitation. They are ${list}`)
}
