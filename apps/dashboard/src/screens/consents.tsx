import type { ConsentView } from '@askee/client'
import type { JSX } from 'preact'
import { useAgentQuery } from '../agent/connection.ts'
import { revokeConsent } from '../agent/revocations.ts'
import { ActionButton, type ActionRunner, useActionRunner } from '../components/actions.tsx'
import { Caption, ErrorAlert, Headline, ListSection, Loading } from '../components/basics.tsx'
import { LinkButton } from '../components/controls.tsx'
import { messages, requesterName } from '../i18n/index.ts'
import { navigateTo } from '../routes.ts'
import { isAwaitingConsentDecision } from './consent.tsx'

export function ConsentsScreen(): JSX.Element {
  const { value, error } = useAgentQuery((agent) => agent.consents('all'))
  const act = useActionRunner()
  if (value === undefined) return <Loading error={error} />
  // One row for each project, whose End ends all its consents. The newest stands for them.
  const inForce = value.filter((consent) => consent.live || consent.phase === 'suspended')
  const projects = new Map(
    inForce
      .toSorted((a, b) => Number(a.live) - Number(b.live) || a.changed - b.changed)
      .map((consent) => [consent.requester, consent]),
  )
  const live = [...projects.values()].map((consent) => {
    const own = inForce.filter(
      ({ requester, live }) => requester === consent.requester && live === consent.live,
    )
    const purpose = [...new Set(own.map((one) => one.purpose))].join('; ')
    return { ...consent, purpose, expires: Math.max(...own.map(({ expires }) => expires)) }
  })
  const open = value.filter(isAwaitingConsentDecision)
  const over = value.filter((consent) => !projects.has(consent.requester) && !open.includes(consent))
  return (
    <>
      <Headline
        say={messages.consents.say(live.filter((consent) => consent.live).length)}
        because={live.length > 0 ? messages.consents.because : messages.now.unusedWhy}
      />
      <div class="acts">
        <LinkButton text={messages.now.open} class={live.length === 0 ? 'button' : 'plain'} href="#join" />
      </div>
      <ErrorAlert error={act.error} />
      <List title={messages.consents.live} consents={live.filter((one) => one.live)} actions={act} />
      <List
        title={messages.consents.acts.suspended}
        consents={value.filter(({ phase }) => phase === 'suspended')}
        actions={act}
      />
      <List title={messages.consents.open} consents={open} />
      <List title={messages.consents.over} consents={over} />
    </>
  )
}

async function end(id: string): Promise<void> {
  await revokeConsent(id)
  navigateTo('consent', id)
}

/** A titled list of consents. If `actions` is given, each consent can be ended, and a suspended one resumed. */
function List(props: { title: string; consents: ConsentView[]; actions?: ActionRunner }): JSX.Element | null {
  const { title, consents, actions } = props
  const text = messages.consents
  if (consents.length === 0) return null
  return (
    <ListSection title={title} class="tasks">
      {consents.map(({ id, name, purpose, phase, expires, live }) => {
        const who = requesterName(name)
        return (
          <li key={id}>
            <Caption href={`#consent/${id}`} text={who} note={messages.quoted(purpose)} />
            <span class="number quiet">{live ? text.until(expires) : text.phases[phase]}</span>
            {actions !== undefined && phase === 'suspended' && (
              <ActionButton
                text={messages.now.resume}
                label={`${messages.now.resume}: ${who}`}
                actions={actions}
                act={(agent) => agent.resume(id)}
              />
            )}
            {actions !== undefined && (
              <ActionButton
                text={text.end}
                label={`${text.end}: ${who}`}
                actions={actions}
                act={() => end(id)}
              />
            )}
          </li>
        )
      })}
    </ListSection>
  )
}
