import { MAX_MACHINE_NAME_LENGTH, type StateReasonView } from '@askee/client'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { useAgentQuery, useStatus } from '../agent/connection.ts'
import { ActionForm } from '../components/actions.tsx'
import { TextField } from '../components/controls.tsx'
import { messages, shortId } from '../i18n/index.ts'
import { describeStanding, isNotice } from '../i18n/status-text.ts'

/** Names each project that restricts this computer or whose tasks fail here, with the reason. */
export function AdmissionNotices({ reasons }: { reasons: readonly StateReasonView[] }): JSX.Element {
  const standings = reasons.filter(isNotice)
  return (
    <>
      {standings.map((reason, index) => (
        <div key={index} class="notice">
          <p role="status">{describeStanding(reason, messages)}</p>
          {reason === standings.find(({ code }) => code === 'admission/waiting') && <MachineNameForm />}
        </div>
      ))}
    </>
  )
}

/** The name by which projects recognize this computer. */
export function MachineNameForm(): JSX.Element | null {
  const { value, reload } = useAgentQuery((agent) => agent.participation())
  const node = useStatus().value?.node ?? ''
  const [edited, setEdited] = useState<string>()
  if (value === undefined) return null
  const name = edited ?? value.name ?? ''
  const text = messages.settings.machineName
  return (
    <ActionForm
      submit={text.save}
      class="plain"
      done={messages.saved}
      act={(agent) => agent.setMachineName({ name: name.trim() || null }).then(reload)}
    >
      <TextField
        id="machine-name"
        label={text.label}
        hint={`${text.hint} ${text.id(shortId(node))}`}
        maxLength={MAX_MACHINE_NAME_LENGTH}
        value={name}
        onInput={setEdited}
      />
    </ActionForm>
  )
}
