import type { ConsentView, ControlClient } from '@askee/client'
import { AskeeError } from '@askee/core'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { useAgentQuery } from '../agent/connection.ts'
import { ActionForm } from '../components/actions.tsx'
import { ErrorAlert, Headline, Section } from '../components/basics.tsx'
import { Checkbox, Checkboxes, TextField } from '../components/controls.tsx'
import { messages } from '../i18n/index.ts'
import { AdmissionSetting } from '../volunteers/admission.tsx'
import { OwnInvitation } from '../volunteers/invitation.tsx'

type Kind = ConsentView['kinds'][number]
const KINDS: readonly Kind[] = ['scientific-compute', 'data-processing', 'ml-training']

/** Lets a researcher create invitations, hand them out and withdraw them. */
export function InviteScreen(): JSX.Element {
  const { value: invitations = [], error, reload } = useAgentQuery((agent) => agent.invitations())
  const text = messages.invite
  return (
    <>
      <Headline say={text.say} because={text.because} />
      <InvitationForm onCreated={reload} />
      {/* The first private invitation changes the setting. */}
      <AdmissionSetting version={String(invitations.length)} />
      <ErrorAlert error={error} />
      {invitations.length > 0 && (
        <Section title={text.standing} note={<a href="#project">{text.addProfile}</a>}>
          {invitations.map((invitation) => (
            <OwnInvitation key={invitation.id} invitation={invitation} onWithdrawn={reload} />
          ))}
        </Section>
      )}
    </>
  )
}

function InvitationForm({ onCreated }: { onCreated(): void }): JSX.Element {
  const [purpose, setPurpose] = useState('')
  const [name, setName] = useState('')
  const [kinds, setKinds] = useState<Kind[]>([])
  const [isPrivate, setPrivate] = useState(false)
  const [own, setOwn] = useState(false)
  const [places, setPlaces] = useState('')
  const text = messages.invite
  const create = async (agent: ControlClient): Promise<void> => {
    if (purpose.trim() === '' || kinds.length === 0) throw new AskeeError('invite/no-purpose', '')
    if (name.trim() === '') throw new AskeeError('invite/no-name', '')
    if (isPrivate && !/^([1-9]\d*)?$/.test(places.trim())) throw new AskeeError('invite/places', places)
    const secret = isPrivate ? { own, maxMachines: Number(places) || undefined } : undefined
    await agent.createInvitation({ purpose: purpose.trim(), kinds, name: name.trim(), private: secret })
    setPurpose('')
    onCreated()
  }
  return (
    <ActionForm submit={text.create} act={create}>
      <TextField
        id="purpose"
        label={text.purpose}
        hint={text.purposeHint}
        maxLength={500}
        value={purpose}
        onInput={setPurpose}
      />
      <TextField
        id="name"
        label={text.name}
        hint={text.nameHint}
        maxLength={100}
        value={name}
        onInput={setName}
      />
      <fieldset>
        <legend>
          <b>{text.kinds}</b>
        </legend>
        <Checkboxes all={KINDS} names={messages.kinds} chosen={kinds} onChange={setKinds} />
      </fieldset>
      <fieldset>
        <legend>
          <b>{text.access}</b>
        </legend>
        <ul class="rows">
          <li>
            <Checkbox id="private" label={text.private} checked={isPrivate} onChange={setPrivate} />
          </li>
          {isPrivate && (
            <li>
              <Checkbox id="own" label={text.own} checked={own} onChange={setOwn} />
            </li>
          )}
        </ul>
        {isPrivate && <p class="quiet">{text.closes}</p>}
        {isPrivate && (
          <TextField
            id="places"
            label={text.places}
            hint={text.placesHint}
            maxLength={5}
            value={places}
            onInput={setPlaces}
          />
        )}
      </fieldset>
    </ActionForm>
  )
}
