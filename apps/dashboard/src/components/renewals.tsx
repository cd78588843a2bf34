import { isDueForRenewal } from '@askee/client'
import type { JSX } from 'preact'
import { getControlClient, useAgentQuery } from '../agent/connection.ts'
import { messages } from '../i18n/index.ts'
import { ActionButton, type ActionRunner } from './actions.tsx'

/** Asks for the renewal of each consent that is about to expire. */
export function RenewalPrompts({ actions }: { actions: ActionRunner }): JSX.Element | null {
  const { value = [], reload } = useAgentQuery((agent) => agent.consents())
  const due = value.filter((consent) => isDueForRenewal(consent, Date.now()))
  if (due.length === 0) return null
  return (
    <ul class="part tasks">
      {due.map(({ id, name, purpose, expires }) => (
        <li key={id}>
          <span>
            <a href={`#consent/${id}`}>{messages.renewal.say(messages.quoted(name ?? purpose), expires)}</a>
            <span class="quiet">{messages.renewal.because}</span>
          </span>
          <ActionButton
            class="plain"
            actions={actions}
            act={() => getControlClient().renew(id, {}).then(reload)}
          >
            {messages.consents.renew}
          </ActionButton>
        </li>
      ))}
    </ul>
  )
}
