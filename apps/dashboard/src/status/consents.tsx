import type { ConsentView } from '@askee/client'
import type { JSX } from 'preact'
import { revokeConsent } from '../agent/revocations.ts'
import { ActionButton, type ActionRunner } from '../components/actions.tsx'
import { Caption, ListSection } from '../components/basics.tsx'
import { LinkButton } from '../components/controls.tsx'
import { messages, requesterName } from '../i18n/index.ts'
import { navigateTo } from '../routes.ts'

interface ListProps {
  consents: readonly ConsentView[]
  /** Whether answering these is the page's main action. */
  isNextStep: boolean
}

export function WaitingInvitations({ consents, isNextStep }: ListProps): JSX.Element | null {
  if (consents.length === 0) return null
  return (
    <ListSection title={messages.consents.open} class="tasks">
      {consents.map(({ id, name, purpose }, index) => (
        <li key={id}>
          <Caption text={requesterName(name)} note={messages.quoted(purpose)} />
          <LinkButton
            text={messages.consents.read}
            class={isNextStep && index === 0 ? 'button' : 'plain'}
            href={`#consent/${id}`}
          />
        </li>
      ))}
    </ListSection>
  )
}

export function SuspendedConsents(
  props: ListProps & { actions: ActionRunner; reload(): void },
): JSX.Element | null {
  const { consents, isNextStep, actions, reload } = props
  if (consents.length === 0) return null
  return (
    <ListSection title={messages.consents.acts.suspended} class="tasks">
      {consents.map((consent, index) => (
        <li key={consent.id}>
          <ConsentCaption consent={consent} />
          <ActionButton
            text={messages.now.resume}
            label={`${messages.now.resume}: ${requesterName(consent.name)}`}
            class={isNextStep && index === 0 ? 'button' : 'plain'}
            actions={actions}
            act={(agent) => agent.resume(consent.id).then(reload)}
          />
          <EndButton consent={consent} actions={actions} />
        </li>
      ))}
    </ListSection>
  )
}

/**
 * Until when a project may use this computer, and the button that ends this. If the user has agreed to several of its
 * purposes, each consent names its own.
 * @param props.consents all of the project's
 */
export function ConsentControls(props: {
  consents: readonly ConsentView[]
  actions: ActionRunner
}): JSX.Element | null {
  const live = props.consents.filter(({ live }) => live).sort((a, b) => b.expires - a.expires)
  const agreed = props.consents.filter(({ textDigest }) => textDigest !== null)
  const hasSeveralPurposes = new Set(agreed.map(({ purpose }) => purpose)).size > 1
  if (live[0] === undefined) return null
  return (
    <p class="consent-controls">
      <span>
        {live.map(({ id, purpose, expires }) => (
          <a key={id} class="quiet small" href={`#consent/${id}`}>
            {hasSeveralPurposes && `${messages.quoted(purpose)} · `}
            {messages.consents.until(expires)}
          </a>
        ))}
      </span>
      <EndButton consent={live[0]} actions={props.actions} />
    </p>
  )
}

export function EndedConsents({ consents }: Pick<ListProps, 'consents'>): JSX.Element {
  return (
    <ul class="tasks">
      {consents.map((consent) => (
        <li key={consent.id}>
          <ConsentCaption consent={consent} />
          <span class="number quiet">{messages.consents.phases[consent.phase]}</span>
        </li>
      ))}
    </ul>
  )
}

function ConsentCaption({ consent: { id, name, purpose } }: { consent: ConsentView }): JSX.Element {
  return <Caption href={`#consent/${id}`} text={requesterName(name)} note={messages.quoted(purpose)} />
}

/** Ends all consents of the project, and shows what that has stopped. */
function EndButton({ consent, actions }: { consent: ConsentView; actions: ActionRunner }): JSX.Element {
  const { end } = messages.consents
  return (
    <ActionButton
      text={end}
      label={`${end}: ${requesterName(consent.name)}`}
      actions={actions}
      act={() => revokeConsent(consent.id).then(() => navigateTo('consent', consent.id))}
    />
  )
}
