import { type ExpiringConsentView, isWaitingInvitation } from '@askee/client'
import type { Messages } from '@askee/dashboard/i18n'
import type { AgentStatus } from '../agent/status.ts'
import { quoteRequesterName } from './status-text.ts'

/** Something that waits for the user's answer. */
export type Question = {
  readonly consent: string
  readonly text: string
  /** Changes when the user must be notified again. */
  readonly key: string
} & (
  | { readonly type: 'invitation' }
  /** `trial` is a running trial, which needs no answer yet. */
  | { readonly type: 'trial' | 'expiry'; readonly continuesForMs: number | null }
)

/** Lists the waiting invitations, newest first, and then the consents that expire or have expired. */
export function listQuestions(status: AgentStatus, messages: Messages, now: number): Question[] {
  if (status.agent !== 'answers') return []
  const invitations = status.consents
    .filter((consent) => isWaitingInvitation(consent, now))
    .sort((a, b) => b.changed - a.changed)
    .map(({ id, name, purpose }): Question => {
      const text = messages.tray.asks(quoteRequesterName(name ?? purpose, messages))
      return { type: 'invitation', consent: id, text, key: id }
    })
  const hasOtherPurpose = ({ requester, purpose }: ExpiringConsentView): boolean =>
    status.consents.some((other) => other.live && other.requester === requester && other.purpose !== purpose)
  return [...invitations, ...status.expiring.map((one) => toQuestion(one, hasOtherPurpose(one), messages))]
}

function toQuestion(consent: ExpiringConsentView, namesPurpose: boolean, messages: Messages): Question {
  const { id, name, purpose, live, expires, isTrial, continuesForMs } = consent
  const project = quoteRequesterName(name ?? purpose, messages)
  const who =
    namesPurpose && name !== null ? `${project} (${quoteRequesterName(purpose, messages)})` : project
  const { trialEnds, trialEnded, expires: willExpire, expired } = messages.expiry
  const text = live
    ? (isTrial ? trialEnds : willExpire)({ who, at: expires })
    : (isTrial ? trialEnded : expired)(who)
  const type = isTrial && live ? 'trial' : 'expiry'
  return { type, consent: id, text, key: `${id} ${expires} ${live}`, continuesForMs }
}
