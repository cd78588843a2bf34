import { PROJECT_LIMITS } from '@askee/projects/content'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { useAgentQuery } from '../agent/connection.ts'
import { ActionForm } from '../components/actions.tsx'
import { TextField } from '../components/controls.tsx'
import { messages } from '../i18n/index.ts'

/** The name under which a consent's project may thank the user. An empty name withdraws it. */
export function CreditNameForm({ consent }: { consent: string }): JSX.Element | null {
  const { value, reload } = useAgentQuery((agent) => agent.creditName(consent), consent)
  const [edited, setEdited] = useState<string>()
  if (value === undefined) return null
  const name = edited ?? value.name ?? ''
  const text = messages.consents.credit
  return (
    <div class="part">
      <ActionForm
        submit={messages.settings.machineName.save}
        class="plain"
        done={messages.saved}
        act={(agent) => agent.setCreditName(consent, { name: name.trim() || null }).then(reload)}
      >
        <TextField
          id="credit-name"
          label={text.label}
          hint={text.hint}
          maxLength={PROJECT_LIMITS.creditNameLength}
          value={name}
          onInput={setEdited}
        />
        {!value.isDelivered && <p role="status">{text.pending}</p>}
      </ActionForm>
    </div>
  )
}
