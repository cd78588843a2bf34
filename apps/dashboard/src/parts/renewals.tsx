import { isDueForRenewal } from '@askee/client'
import type { JSX } from 'preact'
import { client, useLoaded } from '../agent/connection.ts'
import { words } from '../words/index.ts'
import { ActionButton, type Actions } from './actions.tsx'

/** Asks for the renewal of each consent that is about to expire. */
export function Renewals({ actions }: { actions: Actions }): JSX.Element | null {
  const { value = [], reload } = useLoaded((agent) => agent.consents())
  const due = value.filter((consent) => isDueForRenewal(consent, Date.now()))
  if (due.length === 0) return null
  return (
    <ul class="part tasks">
      {due.map(({ id, name, purpose, expires }) => (
        <li key={id}>
          <span>
            <a href={`#consent/${id}`}>{words.renewal.say(words.quoted(name ?? purpose), expires)}</a>
            <span class="quiet">{words.renewal.because}</span>
          </span>
          <ActionButton class="plain" actions={actions} act={() => client().renew(id, {}).then(reload)}>
            {words.consents.renew}
          </ActionButton>
        </li>
      ))}
    </ul>
  )
}
