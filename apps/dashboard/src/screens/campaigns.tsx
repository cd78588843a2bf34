import type { CampaignSummaryView, JobSummaryView } from '@askee/client'
import type { JSX } from 'preact'
import { usePolledQuery } from '../agent/polling.ts'
import { Caption, Headline, ListSection, Loading } from '../components/basics.tsx'
import { LinkButton } from '../components/controls.tsx'
import { count, messages, moment } from '../i18n/index.ts'

interface Entry {
  readonly link: string
  readonly name: string
  readonly state: keyof typeof messages.campaigns.state
  readonly since: number
  readonly done: number
  readonly tasks: number
}

/** Lists this node's jobs, and the campaigns that are not part of a job. */
export function CampaignsScreen(): JSX.Element {
  const { value, error } = usePolledQuery(async (agent) =>
    entriesOf(await agent.jobs(), await agent.campaigns()),
  )
  if (value === undefined) return <Loading error={error} />
  const text = messages.campaigns
  const running = value.filter(({ state }) => state === 'running').length
  return (
    <>
      <Headline say={text.say(running)} because={text.because} />
      <div class="acts">
        <LinkButton text={messages.nav['new-job']} class="button" href="#new-job" />
        <LinkButton text={messages.jobs.invite} href="#invite" />
      </div>
      {value.length > 0 && (
        <ListSection title={messages.nav.campaigns} class="tasks meters">
          {value.map(({ link, name, state, since, done, tasks }) => (
            <li key={link}>
              <Caption
                href={link}
                text={messages.quoted(name)}
                note={`${moment(since)}, ${text.state[state]}`}
              />
              <progress max={Math.max(1, tasks)} value={done} aria-label={messages.quoted(name)} />
              <span class="number">
                {count(done)} / {count(tasks)}
              </span>
            </li>
          ))}
        </ListSection>
      )}
    </>
  )
}

/** Merges jobs and standalone campaigns into one list, newest first. */
function entriesOf(jobs: readonly JobSummaryView[], campaigns: readonly CampaignSummaryView[]): Entry[] {
  const states = new Map(campaigns.map(({ id, state }) => [id, state]))
  const ofJobs = new Set(jobs.flatMap((job) => job.campaigns))
  const jobEntries = jobs.map(({ id, program, state, created, collected, tasks, campaigns: own }): Entry => {
    const last = states.get(own[own.length - 1] ?? '') ?? 'unsent'
    return {
      link: `#job/${id}`,
      name: program ?? '',
      state: state === 'running' ? state : last,
      since: created,
      done: collected,
      tasks,
    }
  })
  const others = campaigns
    .filter(({ id }) => !ofJobs.has(id))
    .map(({ id, purpose, state, submitted, accepted, tasks }) => ({
      link: `#campaign/${id}`,
      name: purpose,
      state,
      since: submitted,
      done: accepted,
      tasks,
    }))
  return [...jobEntries, ...others].sort((a, b) => b.since - a.since)
}
