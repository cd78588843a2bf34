import type { ConsentView, ControlClient } from '@askee/client'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { useAgentQuery } from '../agent/connection.ts'
import { useActionRunner } from '../components/actions.tsx'
import { ErrorAlert, Headline, Section } from '../components/basics.tsx'
import { Checkboxes } from '../components/controls.tsx'
import { InvitationCard } from '../components/invitation.tsx'
import { messages } from '../i18n/index.ts'

type Kind = ConsentView['kinds'][number]
const KINDS: readonly Kind[] = ['scientific-compute', 'data-processing', 'ml-training']

/** Lets a researcher create invitations, and shows their QR codes. */
export function InviteScreen(): JSX.Element {
  const invitations = useAgentQuery((agent) => agent.invitations())
  const [purpose, setPurpose] = useState('')
  const [name, setName] = useState('')
  const [kinds, setKinds] = useState<Kind[]>([])
  const act = useActionRunner()
  const text = messages.invite
  const create = async (agent: ControlClient): Promise<void> => {
    if (purpose.trim() === '' || kinds.length === 0) throw new Error(text.missing)
    if (name.trim() === '') throw new Error(text.missingName)
    await agent.createInvitation({ purpose: purpose.trim(), kinds, name: name.trim() })
    setPurpose('')
    invitations.reload()
  }
  return (
    <>
      <Headline say={text.say} because={text.because} />
      <form
        class="part fields"
        onSubmit={(event) => {
          event.preventDefault()
          // A double click creates only one invitation.
          if (!act.busy) void act.run(create)
        }}
      >
        <label for="purpose">
          <b>{text.purpose}</b> <span class="quiet">{text.purposeHint}</span>
        </label>
        <input
          type="text"
          id="purpose"
          maxLength={500}
          value={purpose}
          onInput={(event) => setPurpose(event.currentTarget.value)}
        />
        <label for="name">
          <b>{text.name}</b> <span class="quiet">{text.nameHint}</span>
        </label>
        <input
          type="text"
          id="name"
          maxLength={100}
          value={name}
          onInput={(event) => setName(event.currentTarget.value)}
        />
        <fieldset>
          <legend>
            <b>{text.kinds}</b>
          </legend>
          <Checkboxes all={KINDS} names={messages.kinds} chosen={kinds} onChange={setKinds} />
        </fieldset>
        <ErrorAlert error={act.error} />
        <div class="acts">
          <button type="submit" class="button" aria-busy={act.busy}>
            {text.create}
          </button>
        </div>
      </form>
      <ErrorAlert error={invitations.error} />
      {invitations.value !== undefined && invitations.value.length > 0 && (
        <Section title={text.standing}>
          <div class="invitations">
            {invitations.value.map((invitation) => (
              <InvitationCard key={invitation.id} invitation={invitation} />
            ))}
          </div>
        </Section>
      )}
    </>
  )
}
