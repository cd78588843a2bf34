import type { JSX } from 'preact'
import { useLoaded } from '../agent/connection.ts'
import { Command, Headline, Loading, Section } from '../parts/basics.tsx'
import { count } from '../words/format.ts'
import { words } from '../words/index.ts'

/** The list of this node's campaigns. */
export function CampaignsScreen(): JSX.Element {
  const { value, error } = useLoaded((agent) => agent.campaigns())
  if (value === undefined) return <Loading error={error} />
  const text = words.campaigns
  return (
    <>
      <Headline
        say={text.say(value.filter(({ state }) => state === 'running').length)}
        because={text.because}
      />
      <div class="acts">
        <a class="button" href="#invite">
          {words.invite.say.replace(/\.$/, '')}
        </a>
      </div>
      {value.length > 0 && (
        <Section title={words.nav.campaigns}>
          <ul class="tasks">
            {value.map(({ id, purpose, state, accepted, tasks }) => (
              <li key={id}>
                <span>
                  <a href={`#campaign/${id}`}>{words.quoted(purpose)}</a>
                  <span class="quiet">{text.state[state]}</span>
                </span>
                <progress max={tasks} value={accepted} aria-label={words.quoted(purpose)} />
                <span class="number">
                  {count(accepted)} / {count(tasks)}
                </span>
              </li>
            ))}
          </ul>
        </Section>
      )}
      <p class="part">{text.start}</p>
      <Command>askee submit --help</Command>
    </>
  )
}
