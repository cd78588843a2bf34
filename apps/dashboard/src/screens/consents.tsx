import type { ConsentView } from '@askee/client'
import type { JSX } from 'preact'
import { useLoaded } from '../agent/connection.ts'
import { revokeConsent } from '../agent/revocations.ts'
import { ActionButton, type Actions, useActions } from '../parts/actions.tsx'
import { ErrorAlert, Headline, Loading, Section } from '../parts/basics.tsx'
import { go } from '../routes.ts'
import { words } from '../words/index.ts'
import { isOpen } from './consent.tsx'

export function ConsentsScreen(): JSX.Element {
  const { value, error } = useLoaded((agent) => agent.consents('all'))
  const act = useActions()
  if (value === undefined) return <Loading error={error} />
  const live = value.filter((consent) => consent.live || consent.phase === 'suspended')
  const open = value.filter(isOpen)
  const over = value.filter((consent) => !live.includes(consent) && !open.includes(consent))
  const end = async (id: string): Promise<void> => {
    await revokeConsent(id)
    go('consent', id)
  }
  return (
    <>
      <Headline
        say={words.consents.say(value.filter((consent) => consent.live).length)}
        because={live.length === 0 ? words.consents.none : words.consents.because}
      />
      <div class="acts">
        <a class={live.length === 0 ? 'button' : 'plain'} href="#join">
          {words.now.open}
        </a>
      </div>
      <ErrorAlert error={act.error} />
      <List title={words.consents.live} consents={live} actions={act} end={end} />
      <List title={words.consents.open} consents={open} />
      <List title={words.consents.over} consents={over} />
    </>
  )
}

function List(props: {
  title: string
  consents: readonly ConsentView[]
  actions?: Actions
  end?: (id: string) => Promise<void>
}): JSX.Element | null {
  const { title, consents, actions, end } = props
  if (consents.length === 0) return null
  return (
    <Section title={title}>
      <ul class="tasks">
        {consents.map(({ id, name, purpose, phase, expires, live }) => {
          const who = name === null ? words.now.somebody : words.quoted(name)
          return (
            <li key={id}>
              <span>
                <a href={`#consent/${id}`}>{who}</a>
                <span class="quiet">{words.quoted(purpose)}</span>
              </span>
              <span class="number quiet">
                {live ? words.consents.until(expires) : words.consents.phases[phase]}
              </span>
              {actions !== undefined && end !== undefined && (
                <ActionButton
                  class="plain"
                  label={`${words.consents.end}: ${who}`}
                  actions={actions}
                  act={() => end(id)}
                >
                  {words.consents.end}
                </ActionButton>
              )}
            </li>
          )
        })}
      </ul>
    </Section>
  )
}
