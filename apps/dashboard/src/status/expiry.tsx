import type { ControlClient, ExpiringConsentView } from '@askee/client'
import type { JSX } from 'preact'
import { useAgentQuery } from '../agent/connection.ts'
import { ActionButton, type ActionRunner } from '../components/actions.tsx'
import { messages, span } from '../i18n/index.ts'
import { describeConsent, useNow } from '../prompt/outcome.tsx'
import { navigateTo } from '../routes.ts'

/** Announces each trial and each consent that expires soon or has expired, and offers to continue it. */
export function ExpiryNotices({ actions }: { actions: ActionRunner }): JSX.Element {
  const { value = [], reload } = useAgentQuery((agent) => agent.expiringConsents())
  return (
    <>
      {value.map((consent) => (
        <Notice key={consent.id} consent={consent} actions={actions} reload={reload} />
      ))}
    </>
  )
}

function Notice(props: { consent: ExpiringConsentView; actions: ActionRunner; reload(): void }): JSX.Element {
  const { consent, actions, reload } = props
  const { id, isTrial, live, expires, continuesForMs } = consent
  const text = messages.expiry
  const now = useNow()
  const go = async (agent: ControlClient): Promise<void> => {
    const next = await agent.continueConsent(id).finally(reload)
    // The project now asks for other terms, which the user must read first.
    if (!next.live) navigateTo('consent', next.id)
  }
  return (
    <div class="notice">
      <p>
        <b>{describeConsent(consent, consent)}</b>{' '}
        {isTrial && live && <span role="timer">{messages.prompt.left(span(expires - now))}</span>}
      </p>
      <p>{messages.quoted(consent.purpose)}</p>
      <div class="acts">
        {continuesForMs !== null && (
          <ActionButton
            text={text.continue(now + continuesForMs)}
            class="button"
            actions={actions}
            act={go}
          />
        )}
        <ActionButton
          text={text.dismiss}
          actions={actions}
          act={(agent) => agent.dismissExpiry(id).then(reload)}
        />
      </div>
      <p class="quiet small">{continuesForMs === null ? text.noInvitation : text.sameTerms}</p>
    </div>
  )
}
