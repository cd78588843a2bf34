import type { CampaignSummaryView, JobSummaryView } from '@askee/client'
import type { JSX } from 'preact'
import { usePolledQuery } from '../agent/polling.ts'
import { formatPriority } from '../campaign/queue-controls.tsx'
import { Caption, Headline, ListSection, Loading } from '../components/basics.tsx'
import { LinkButton } from '../components/controls.tsx'
import { count, messages, moment, span } from '../i18n/index.ts'

interface Entry {
  readonly link: string
  readonly name: string
  readonly state: keyof typeof messages.campaigns.state
  readonly since: number
  readonly done: number
  readonly tasks: number
  readonly details: readonly string[]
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
          {value.map(({ link, name, state, since, done, tasks, details }) => (
            <li key={link}>
              <Caption
                href={link}
                text={messages.quoted(name)}
                note={[moment(since), text.state[state], ...details].join(', ')}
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
  const byId = new Map(campaigns.map((campaign) => [campaign.id, campaign]))
  const ofJobs = new Set(jobs.flatMap((job) => job.campaigns))
  const jobEntries = jobs.map(({ id, program, state, created, collected, tasks, campaigns: own }): Entry => {
    const last = byId.get(own[own.length - 1] ?? '')
    const phase = state === 'running' ? state : (last?.state ?? 'unsent')
    return {
      link: `#job/${id}`,
      name: program ?? '',
      state: last?.held ? 'held' : phase,
      since: created,
      done: collected,
      details: describeSchedule(last),
      tasks,
    }
  })
  const others = campaigns
    .filter(({ id }) => !ofJobs.has(id))
    .map(
      (campaign): Entry => ({
        link: `#campaign/${campaign.id}`,
        name: campaign.job?.name ?? campaign.purpose,
        state: campaign.held ? 'held' : campaign.state,
        since: campaign.submitted,
        done: campaign.accepted,
        tasks: campaign.tasks,
        details: describeSchedule(campaign).concat(campaign.job?.program ?? []),
      }),
    )
  return [...jobEntries, ...others].sort((a, b) => b.since - a.since)
}

/** The priority and the time left of a running campaign, where they are worth showing. */
function describeSchedule({ state, priority, timeLeftMs }: Partial<CampaignSummaryView> = {}): string[] {
  if (state !== 'running') return []
  const text = messages.campaigns.queue
  return [
    ...(priority === undefined ? [] : [text.withPriority(formatPriority(priority))]),
    ...(timeLeftMs === undefined ? [] : [text.left(span(Math.max(1000, timeLeftMs)))]),
  ]
}
