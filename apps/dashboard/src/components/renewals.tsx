import { isDueForRenewal } from '@askee/client'
import type { JSX } from 'preact'
import { useAgentQuery } from '../agent/connection.ts'
import { messages } from '../i18n/index.ts'
import { ActionButton, type ActionRunner } from './actions.tsx'
import { Caption } from './basics.tsx'

/** Asks for the renewal of each consent that is about to expire. */
export function RenewalPrompts({ actions }: { actions: ActionRunner }): JSX.Element | null {
  const { value = [], reload } = useAgentQuery((agent) => agent.consents())
  const due = value.filter((consent) => isDueForRenewal(consent, Date.now()))
  if (due.length === 0) return null
  return (
    <ul class="part tasks">
      {due.map(({ id, name, purpose, expires }) => (
        <li key={id}>
          <Caption
            href={`#consent/${id}`}
            text={messages.renewal.say({ name: messages.quoted(name ?? purpose), expires })}
            note={messages.renewal.because}
          />
          <ActionButton
            text={messages.consents.renew}
            actions={actions}
            act={(agent) => agent.renew(id, {}).then(reload)}
          />
        </li>
      ))}
    </ul>
  )
}
