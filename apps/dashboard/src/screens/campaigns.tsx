import type { CampaignSummaryView, JobSummaryView } from '@askee/client'
import type { JSX } from 'preact'
import { usePolledQuery } from '../agent/polling.ts'
import { LoadingPlaceholder, ScreenHeadline, Section } from '../components/basics.tsx'
import { count, moment } from '../i18n/format.ts'
import { messages } from '../i18n/index.ts'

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
  if (value === undefined) return <LoadingPlaceholder error={error} />
  const text = messages.campaigns
  return (
    <>
      <ScreenHeadline
        say={text.say(value.filter(({ state }) => state === 'running').length)}
        because={text.because}
      />
      <div class="acts">
        <a class="button" href="#new-job">
          {messages.nav['new-job']}
        </a>
        <a class="plain" href="#invite">
          {messages.jobs.invite}
        </a>
      </div>
      {value.length > 0 && (
        <Section title={messages.nav.campaigns}>
          <ul class="tasks meters">
            {value.map(({ link, name, state, since, done, tasks }) => (
              <li key={link}>
                <span>
                  <a href={link}>{messages.quoted(name)}</a>
                  <span class="quiet">
                    {moment(since)}, {text.state[state]}
                  </span>
                </span>
                <progress max={Math.max(1, tasks)} value={done} aria-label={messages.quoted(name)} />
                <span class="number">
                  {count(done)} / {count(tasks)}
                </span>
              </li>
            ))}
          </ul>
        </Section>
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
