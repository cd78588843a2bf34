import {
  type ControlClient,
  listHosts,
  MAX_MACHINE_NAME_LENGTH,
  type VolunteerChange,
  type VolunteerView,
} from '@askee/client'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { usePolledQuery } from '../agent/polling.ts'
import { ActionButton, ActionForm, type ActionRunner, useActionRunner } from '../components/actions.tsx'
import { Caption, ErrorAlert, ListSection, Section } from '../components/basics.tsx'
import { Checkbox, TextField } from '../components/controls.tsx'
import { computerName, lookUp, messages, shortId } from '../i18n/index.ts'

const MAX_WAITING_ROWS = 25

/** The researcher's label, or else the volunteer's own name. That is its own claim, so it is in quotation marks. */
export function volunteerName({ label, name }: VolunteerView): string | undefined {
  return label ?? (name === undefined ? undefined : messages.quoted(name))
}

/** Two computers can have the same name. One without a name is already called by its ID. */
function idBesideName(volunteer: VolunteerView): string | undefined {
  return volunteerName(volunteer) && shortId(volunteer.node)
}

export function describeFaultyHosts(hosts: readonly string[]): string {
  return messages.admission.faultyHosts({ count: hosts.length, hosts: listHosts(hosts) })
}

/** The reason and the end of a standing that the volunteer's state does not explain. */
function describeStanding({ standing, faultyHosts, disputed }: VolunteerView): string | undefined {
  if (disputed) return messages.admission.disputed
  if (faultyHosts) return describeFaultyHosts(faultyHosts)
  const reason = lookUp(messages.admission.standings, standing.status)
  return reason && standing.until ? `${reason} ${messages.why.excludedUntil(standing.until)}` : reason
}

/** The computers that wait for approval. */
export function WaitingVolunteers(): JSX.Element | null {
  const { value, reload } = usePolledQuery((agent) =>
    agent.volunteers({ state: 'waiting', sort: 'state', limit: MAX_WAITING_ROWS }),
  )
  const act = useActionRunner()
  if (value === undefined || value.matches === 0) return null
  const text = messages.admission
  return (
    <>
      <ListSection title={text.waiting(value.matches)} note={text.namesNote} class="tasks waiting">
        {value.volunteers.map((volunteer) => (
          <li key={volunteer.node}>
            <Caption
              href={`#volunteer/${volunteer.node}`}
              text={computerName(volunteer.node, volunteerName(volunteer))}
              note={
                [idBesideName(volunteer), volunteer.disputed && messages.admission.disputed]
                  .filter(Boolean)
                  .join(' · ') || undefined
              }
            />
            <Decisions volunteer={volunteer} actions={act} reload={reload} />
          </li>
        ))}
      </ListSection>
      <ErrorAlert error={act.error} />
    </>
  )
}

/** The controls on one volunteer's screen. */
export function ManageVolunteer({
  volunteer,
  reload,
}: {
  volunteer: VolunteerView
  reload(): void
}): JSX.Element {
  const [label, setLabel] = useState(volunteer.label ?? '')
  const act = useActionRunner()
  const text = messages.admission
  const [state, note] = messages.volunteers.states[volunteer.state]
  const change = (fields: VolunteerChange) => (agent: ControlClient) =>
    agent.changeVolunteer(volunteer.node, fields).finally(reload)
  return (
    <Section title={computerName(volunteer.node, volunteerName(volunteer))} note={idBesideName(volunteer)}>
      <ul class="tasks">
        <li aria-live="polite">
          <Caption text={state} note={describeStanding(volunteer) ?? note} />
          <Decisions volunteer={volunteer} actions={act} reload={reload} />
        </li>
      </ul>
      <ul class="rows">
        <li>
          <Checkbox
            id="own"
            label={text.own}
            checked={volunteer.own === true}
            onChange={(own) => act.run(change({ own }))}
          />
        </li>
      </ul>
      <ErrorAlert error={act.error} />
      <ActionForm
        submit={text.saveLabel}
        class="plain"
        done={messages.saved}
        act={change({ label: label.trim() || null })}
      >
        <TextField
          id="label"
          label={text.labelField}
          hint={text.labelHint}
          maxLength={MAX_MACHINE_NAME_LENGTH}
          value={label}
          onInput={setLabel}
        />
      </ActionForm>
    </Section>
  )
}

function Decisions(props: { volunteer: VolunteerView; actions: ActionRunner; reload(): void }): JSX.Element {
  const { volunteer, actions, reload } = props
  const { node, admission = 'admitted', state } = volunteer
  const text = messages.admission
  const button = (name: string, change: VolunteerChange): JSX.Element => (
    <ActionButton
      text={name}
      label={`${name}: ${volunteerName(volunteer) ?? ''} ${shortId(node)}`}
      actions={actions}
      act={(agent) => agent.changeVolunteer(node, change).finally(reload)}
    />
  )
  const isGone = ['offline', 'consent-ended', 'removed'].includes(state)
  return (
    <span class="decisions">
      {state === 'excluded' && button(text.readmit, { readmit: true })}
      {admission === 'admitted'
        ? button(text.remove, { decision: 'removed' })
        : button(text.approve, { decision: 'approved' })}
      {admission === 'removed' && button(text.undo, { decision: null })}
      {admission === 'blocked'
        ? button(text.unblock, { decision: null })
        : button(text.block, { decision: 'blocked' })}
      {isGone && button(text.forget, { decision: 'forgotten' })}
    </span>
  )
}
