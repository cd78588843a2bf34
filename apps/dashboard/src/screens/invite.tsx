import type { ConsentView, ControlClient, OwnProjectView } from '@askee/client'
import {
  INVITATION_LIFETIME_MS,
  INVITATION_LIMITS,
  mapLimits,
  OWN_BANDWIDTH_MBPS,
} from '@askee/consent/terms'
import { AskeeError } from '@askee/core'
import { DAY } from '@askee/core/units'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { useAgentQuery } from '../agent/connection.ts'
import { usePolledQuery } from '../agent/polling.ts'
import { ActionForm } from '../components/actions.tsx'
import { ErrorAlert, Headline, Section } from '../components/basics.tsx'
import { Checkbox, Checkboxes, Choice, optionsOf, TextField } from '../components/controls.tsx'
import { messages, span } from '../i18n/index.ts'
import { invitingMessages } from '../i18n/inviting.ts'
import { formatLimit } from '../invitation/choices.ts'
import { BlockedPeersAlert } from '../network/paths.tsx'
import { AdmissionSetting } from '../volunteers/admission.tsx'
import { Arrivals } from '../volunteers/arrivals.tsx'
import { type Audience, AudienceChoice } from '../volunteers/audience.tsx'
import { OwnInvitation } from '../volunteers/invitation.tsx'

type Kind = ConsentView['kinds'][number]
const KINDS: readonly Kind[] = ['scientific-compute', 'data-processing', 'ml-training']

/** The values that the form offers for each term. */
const STEPS = {
  lifetimeMs: [1, 7, 30, 90, 180, 365].map((days) => days * DAY),
  validForMs: [1, 7, 30, 90, 365].map((days) => days * DAY),
  ramMbMax: [256, 512, 1024, 2048, 4096],
  storageGbMax: [1, 10, 50, 200],
  bandwidthMbpsMax: [1, 10, 100, 1000],
  maxDurationHours: [1, 8, 24, 48],
}
const DEFAULT_TERMS = { ...INVITATION_LIMITS, lifetimeMs: INVITATION_LIFETIME_MS, validForMs: 30 * DAY }

function defaultBandwidth(isOwn: boolean): number {
  return isOwn ? OWN_BANDWIDTH_MBPS : INVITATION_LIMITS.bandwidthMbpsMax
}

/** Lets a researcher create invitations, hand them out and withdraw them. @param props.id `elsewhere` selects that audience */
export function InviteScreen({ id }: { id: string }): JSX.Element {
  // A code changes without an event when a relay is gained or lost.
  const { value: invitations = [], error, reload } = usePolledQuery((agent) => agent.invitations())
  const project = useAgentQuery((agent) => agent.ownProject()).value
  const [chosen, setChosen] = useState<Audience | undefined>(id === 'elsewhere' ? id : undefined)
  const isReachable = invitations.some(({ reach, route }) => reach === 'internet' && route !== 'direct')
  const audience = chosen ?? (isReachable ? 'elsewhere' : 'here')
  // A server's link works everywhere.
  const asksForAudience = project !== undefined && project.domain === undefined
  const text = messages.invite
  const showNewest = (): void => {
    reload()
    document.querySelector('h1')?.focus()
    scrollTo(0, 0)
  }
  return (
    <>
      <Headline say={text.say} because={text.because} />
      <ErrorAlert error={error} />
      <BlockedPeersAlert />
      {asksForAudience && (
        <AudienceChoice audience={audience} isReachable={isReachable} onChange={setChosen} />
      )}
      {invitations.length > 0 && (
        <>
          <Section title={text.standing} note={project && <MissingProfile profile={project.profile} />}>
            {invitations.map((invitation) => (
              <OwnInvitation
                key={invitation.id}
                invitation={invitation}
                profile={project?.profile}
                isForElsewhere={asksForAudience && audience === 'elsewhere'}
                onWithdrawn={reload}
              />
            ))}
          </Section>
          <Arrivals />
          <h2 class="part">{text.another}</h2>
        </>
      )}
      <InvitationForm version={String(invitations.length)} onCreated={showNewest} />
    </>
  )
}

/** Asks for those parts of the profile that do not exist yet. */
function MissingProfile({ profile }: Pick<OwnProjectView, 'profile'>): JSX.Element | null {
  const { addPicture, addDescription } = invitingMessages
  if (profile?.picture) return profile.about ? null : <a href="#project">{addDescription}</a>
  return <a href="#project">{profile?.about ? addPicture : messages.invite.addProfile}</a>
}

/** @param version changes with the invitations, because the first one for own computers may close the project */
function InvitationForm({ version, onCreated }: { version: string; onCreated(): void }): JSX.Element {
  const [purpose, setPurpose] = useState('')
  const [name, setName] = useState('')
  const [kinds, setKinds] = useState<Kind[]>(['scientific-compute'])
  const [terms, setTerms] = useState(DEFAULT_TERMS)
  const [isPersonal, setPersonal] = useState(false)
  const admission = useAgentQuery((agent) => agent.admission(), version)
  const [own, setOwn] = useState(false)
  const [places, setPlaces] = useState('')
  const text = messages.invite
  const { limits } = messages
  const labels = {
    ...mapLimits((limit) => limits[limit].name),
    lifetimeMs: text.lasts,
    validForMs: text.validFor,
    maxDurationHours: `${limits.maxDurationHours.name} (${limits.maxDurationHours.note})`,
  }
  const isPrivate = own || admission.value?.mode === 'invited'
  const changeOwn = (isOwn: boolean): void => {
    setOwn(isOwn)
    if (terms.bandwidthMbpsMax === defaultBandwidth(own))
      setTerms({ ...terms, bandwidthMbpsMax: defaultBandwidth(isOwn) })
  }
  const create = async (agent: ControlClient): Promise<void> => {
    if (purpose.trim() === '' || kinds.length === 0) throw new AskeeError('invite/no-purpose', '')
    if (name.trim() === '') throw new AskeeError('invite/no-name', '')
    if (isPrivate && !/^([1-9]\d*)?$/.test(places.trim())) throw new AskeeError('invite/places', places)
    const secret =
      own || (await agent.admission()).mode === 'invited'
        ? { own, maxMachines: Number(places) || undefined }
        : undefined
    const data: ConsentView['data'] = isPersonal ? ['task', 'machine', 'personal'] : ['task', 'machine']
    await agent.createInvitation({
      ...terms,
      purpose: purpose.trim(),
      kinds,
      data,
      name: name.trim(),
      private: secret,
    })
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
      <Checkbox
        id="personal"
        label={messages.prompt.terms.personal}
        checked={isPersonal}
        onChange={setPersonal}
      />
      <details id="limits">
        <summary>{text.limits}</summary>
        <ul class="rows">
          {optionsOf(STEPS).map(([term, steps]) => {
            const isTime = term === 'lifetimeMs' || term === 'validForMs'
            return (
              <Choice
                key={term}
                id={term}
                label={labels[term]}
                value={terms[term]}
                options={steps.map((step) => [step, isTime ? span(step) : formatLimit(term, step)])}
                onChange={(value) => setTerms({ ...terms, [term]: value })}
              />
            )
          })}
        </ul>
      </details>
      <AdmissionSetting version={version} onChange={admission.reload} />
      <Checkbox id="own" label={text.own} checked={own} onChange={changeOwn} />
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
      <p class="quiet">{text.fragments}</p>
    </ActionForm>
  )
}
