import {
  type CampaignSummaryView,
  groupJobs,
  type JobSummaryView,
  mergeTransfers,
  type QueuedJob,
} from '@askee/client'
import type { JSX } from 'preact'
import { usePolledQuery } from '../agent/polling.ts'
import { formatPriority } from '../campaign/queue-controls.tsx'
import { Caption, Headline, ListSection, Loading } from '../components/basics.tsx'
import { LinkButton } from '../components/controls.tsx'
import { count, messages, moment, roughSpan } from '../i18n/index.ts'
import { JobSquares } from '../job/job-squares.tsx'
import { WaitingVolunteers } from '../volunteers/manage.tsx'

export interface JobEntry {
  readonly link: string
  readonly name: string
  readonly state: keyof typeof messages.campaigns.state
  readonly since: number
  readonly done: number
  readonly failed: number
  readonly tasks: number
  readonly details: readonly string[]
  /** Why a running job cannot advance. */
  readonly stall?: string
  /** Whether more volunteers would end the stall. */
  readonly needsComputers?: boolean
}

/** Lists this node's jobs. */
export function CampaignsScreen(): JSX.Element {
  const { value, error } = usePolledQuery(async (agent) =>
    listJobs(await agent.jobs(), await agent.campaigns()),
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
      <WaitingVolunteers />
      {value.length > 0 && (
        <ListSection title={messages.nav.campaigns} class="tasks job-list">
          {value.map((job) => (
            <JobListRow key={job.link} job={job} />
          ))}
        </ListSection>
      )}
    </>
  )
}

/** @param props.isLarge draws the squares at full size, below the name */
export function JobListRow({ job, isLarge = false }: { job: JobEntry; isLarge?: boolean }): JSX.Element {
  const { link, name, state, since, done, failed, tasks, details, stall } = job
  const text = messages.campaigns
  const notes = [
    moment(since),
    stall === undefined ? text.state[state] : text.waitsBecause(stall),
    ...details,
  ]
  const squares = <JobSquares job={{ tasks, succeeded: done, failed }} isSmall={!isLarge} />
  return (
    <li>
      <Caption href={link} text={messages.quoted(name)} note={notes.join(', ')} />
      {!isLarge && squares}
      <span class="number">
        {count(done)} / {count(tasks)}
      </span>
      {isLarge && <div class="job-list-picture">{squares}</div>}
    </li>
  )
}

/** Merges the window's jobs and those of other clients into one list, newest first. */
export function listJobs(
  jobs: readonly JobSummaryView[],
  campaigns: readonly CampaignSummaryView[],
): JobEntry[] {
  const queued = groupJobs(campaigns)
  const byCampaign = new Map(queued.flatMap((job) => job.campaigns.map(({ id }) => [id, job] as const)))
  const ofJobs = new Set(jobs.flatMap((job) => job.campaigns))
  const jobEntries = jobs.map(
    ({ id, program, name, state, created, collected, failed, tasks, campaigns: own }): JobEntry => {
      const job = byCampaign.get(own[own.length - 1] ?? '')
      return {
        link: `#job/${id}`,
        name: name ?? program ?? '',
        state: state === 'running' && job?.state !== 'held' ? state : (job?.state ?? 'unsent'),
        since: created,
        done: collected - failed,
        failed: job?.failed ?? failed,
        details: job === undefined ? [] : describeJob(job),
        ...(job && describeStall(job)),
        tasks,
      }
    },
  )
  const others = queued
    .filter(({ id }) => !ofJobs.has(id))
    .map(
      (job): JobEntry => ({
        link: `#campaign/${job.campaigns[0]?.id}`,
        name: job.title,
        state: job.state,
        since: job.submitted,
        done: job.succeeded,
        failed: job.failed,
        tasks: job.tasks,
        details: describeJob(job).concat(job.labels.program ?? [], job.labels.owner ?? []),
        ...describeStall(job),
      }),
    )
  return [...jobEntries, ...others].sort((a, b) => b.since - a.since)
}

function describeStall({ running, stalled }: QueuedJob): Pick<JobEntry, 'stall' | 'needsComputers'> {
  const text = messages.campaigns
  if (stalled === 'held') return {}
  if (stalled !== undefined)
    return { stall: text.stalled[stalled], needsComputers: /volunteers/.test(stalled) }
  return running.some(({ stranded }) => stranded) ? { stall: text.needsAnother, needsComputers: true } : {}
}

/** A job's failures, priority, transfer and time left, where they are worth showing. */
function describeJob({ running, failed, priority, timeLeftMs }: QueuedJob): string[] {
  const text = messages.campaigns
  return [
    failed > 0 && text.failedCount(failed),
    running.length > 0 && priority !== 0 && text.queue.withPriority(formatPriority(priority)),
    ...mergeTransfers(running)
      .slice(0, 1)
      .map(({ direction, kind }) => messages.transfers[direction][kind]),
    timeLeftMs !== undefined && text.queue.left(roughSpan(timeLeftMs)),
  ].filter((detail) => detail !== false)
}
