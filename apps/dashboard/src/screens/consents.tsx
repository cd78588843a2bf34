import type { ConsentView } from '@askee/client'
import type { JSX } from 'preact'
import { useAgentQuery } from '../agent/connection.ts'
import { revokeConsent } from '../agent/revocations.ts'
import { ActionButton, type ActionRunner, useActionRunner } from '../components/actions.tsx'
import { ErrorAlert, LoadingPlaceholder, ScreenHeadline, Section } from '../components/basics.tsx'
import { messages } from '../i18n/index.ts'
import { navigateTo } from '../routes.ts'
import { isAwaitingConsentDecision } from './consent.tsx'

export function ConsentsScreen(): JSX.Element {
  const { value, error } = useAgentQuery((agent) => agent.consents('all'))
  const act = useActionRunner()
  if (value === undefined) return <LoadingPlaceholder error={error} />
  const live = value.filter((consent) => consent.live || consent.phase === 'suspended')
  const open = value.filter(isAwaitingConsentDecision)
  const over = value.filter((consent) => !live.includes(consent) && !open.includes(consent))
  const end = async (id: string): Promise<void> => {
    await revokeConsent(id)
    navigateTo('consent', id)
  }
  return (
    <>
      <ScreenHeadline
        say={messages.consents.say(value.filter((consent) => consent.live).length)}
        because={live.length === 0 ? messages.consents.none : messages.consents.because}
      />
      <div class="acts">
        <a class={live.length === 0 ? 'button' : 'plain'} href="#join">
          {messages.now.open}
        </a>
      </div>
      <ErrorAlert error={act.error} />
      <List title={messages.consents.live} consents={live} actions={act} end={end} />
      <List title={messages.consents.open} consents={open} />
      <List title={messages.consents.over} consents={over} />
    </>
  )
}

function List(props: {
  title: string
  consents: readonly ConsentView[]
  actions?: ActionRunner
  end?: (id: string) => Promise<void>
}): JSX.Element | null {
  const { title, consents, actions, end } = props
  if (consents.length === 0) return null
  return (
    <Section title={title}>
      <ul class="tasks">
        {consents.map(({ id, name, purpose, phase, expires, live }) => {
          const who = name === null ? messages.now.somebody : messages.quoted(name)
          return (
            <li key={id}>
              <span>
                <a href={`#consent/${id}`}>{who}</a>
                <span class="quiet">{messages.quoted(purpose)}</span>
              </span>
              <span class="number quiet">
                {live ? messages.consents.until(expires) : messages.consents.phases[phase]}
              </span>
              {actions !== undefined && end !== undefined && (
                <ActionButton
                  class="plain"
                  label={`${messages.consents.end}: ${who}`}
                  actions={actions}
                  act={() => end(id)}
                >
                  {messages.consents.end}
                </ActionButton>
              )}
            </li>
          )
        })}
      </ul>
    </Section>
  )
}
