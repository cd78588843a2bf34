import { type ConsentView, MAX_MACHINE_NAME_LENGTH } from '@askee/client'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { useAgentQuery, useStatus } from '../agent/connection.ts'
import { ActionForm } from '../components/actions.tsx'
import { TextField } from '../components/controls.tsx'
import { messages, requesterName, shortId } from '../i18n/index.ts'

/** Names each project that does not admit this computer, with the reason. */
export function AdmissionNotices({ consents }: { consents: readonly ConsentView[] }): JSX.Element {
  const { value } = useAgentQuery((agent) => agent.participation())
  const refusing = value?.projects.filter(({ status }) => status !== 'admitted') ?? []
  const nameOf = (project: string): string =>
    requesterName(consents.find(({ requester, live }) => live && requester === project)?.name ?? null)
  return (
    <>
      {refusing.map(({ requester, status }, index) => (
        <div key={requester} class="notice">
          <p role="status">
            <b>{nameOf(requester)}:</b> {messages.reasons[`admission/${status}`]}
          </p>
          {index === refusing.findIndex((one) => one.status === 'waiting') && <MachineNameForm />}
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
