import type { JSX } from 'preact'
import { useEffect } from 'preact/hooks'
import { usePolledQuery } from '../agent/polling.ts'
import { Caption, Section } from '../components/basics.tsx'
import { computerName, messages } from '../i18n/index.ts'
import type { OwnProject } from '../status/own-project.tsx'
import { volunteerName } from './manage.tsx'

const MAX_LISTED = 5
const NOW_POLL_PAUSE_MS = 2000

/** The volunteers on the Invite screen, so that the researcher sees each one arrive. */
export function Arrivals(): JSX.Element | null {
  const { value } = usePolledQuery((agent) => agent.volunteers({ sort: 'seen', limit: MAX_LISTED }))
  if (value === undefined) return null
  const { volunteers, matches } = value
  const text = messages.volunteers
  const more = matches > MAX_LISTED && <a href="#volunteers">{messages.trust.more(matches - MAX_LISTED)}</a>
  return (
    <Section title={messages.nav.volunteers} note={more || undefined}>
      <p class="arrivals" role="status">
        {matches === 0 ? `${text.nobody} ${text.nobodyBecause}` : <b>{text.say(matches)}</b>}{' '}
        {matches > 0 && <a href="#new-job">{messages.nav['new-job']}</a>}
      </p>
      {matches > 0 && (
        <ul class="tasks">
          {volunteers.map((volunteer) => (
            <li key={volunteer.node}>
              <Caption
                href={`#volunteer/${volunteer.node}`}
                text={computerName(volunteer.node, volunteerName(volunteer))}
                note={text.states[volunteer.state][0]}
              />
            </li>
          ))}
        </ul>
      )}
    </Section>
  )
}

/** Calls `reload` when the number of a project's volunteers changes. Before the first job, no event announces that. */
export function useReloadOnArrival(project: OwnProject | null | undefined, reload: () => void): void {
  const isRecruiting = project?.jobs.length === 0
  const { value: count } = usePolledQuery(
    async (agent) => (isRecruiting ? (await agent.volunteers({ limit: 0 })).matches : undefined),
    String(isRecruiting),
    () => isRecruiting,
    NOW_POLL_PAUSE_MS,
  )
  useEffect(() => {
    if (count !== undefined && count !== project?.computers.matches) reload()
  }, [count])
}
