import { mergeConfidenceReports } from '@askee/client'
import type { JSX } from 'preact'
import { usePolledQuery } from '../agent/polling.ts'
import { BarChart } from '../components/bar-chart.tsx'
import { ListRow, ScreenHeadline, Section } from '../components/basics.tsx'
import { InvitationCard } from '../components/invitation.tsx'
import { count, moment, span } from '../i18n/format.ts'
import { messages } from '../i18n/index.ts'
import { FailedTasks } from './failed-tasks.tsx'
import { TaskList } from './task-list.tsx'
import { VolunteerSummary } from './volunteers.tsx'
import {
  type CampaignsWithTasks,
  countResultsPerInterval,
  countTasksInStates,
  estimateTimeLeft,
  requiredVolunteerCount,
  selectRepresentativeCampaign,
  TASK_STATES,
  type TaskState,
} from './work.ts'

/** Shows the progress of a campaign or job, with the estimated time left or the reason why it is waiting. */
export function ProgressHeadline({ name, work }: { name: string; work: CampaignsWithTasks }): JSX.Element {
  const percent = Math.floor(
    (100 * countTasksInStates(work, 'accepted', 'failed')) / Math.max(1, work.tasks.length),
  )
  return (
    <ScreenHeadline say={messages.campaigns.done(messages.quoted(name), percent)} because={because(work)} />
  )
}

function because(work: CampaignsWithTasks): string {
  const text = messages.campaigns
  const campaign = selectRepresentativeCampaign(work)
  if (campaign === undefined) return ''
  const failed = countTasksInStates(work, 'failed')
  if (campaign.state === 'finished' && failed > 0) return text.failures.total(failed)
  if (campaign.state !== 'running') return text.over[campaign.state]
  const { ready, paused = 0, frozen = 0 } = campaign.volunteers
  if (ready === frozen) return paused + frozen > 0 ? text.waitsForPaused : text.waits
  if (ready < requiredVolunteerCount(campaign))
    return text.waitsForMore(requiredVolunteerCount(campaign) - ready)
  if (countTasksInStates(work, 'running', 'pending') === 0) return text.auditing
  const left = estimateTimeLeft(work, Date.now())
  return left === undefined ? text.noPace : text.left(span(Math.max(1000, left)))
}

/** The detail sections of a campaign's or job's screen, below its headline and buttons. */
export function ProgressDetails({ work }: { work: CampaignsWithTasks }): JSX.Element | null {
  const invitations = usePolledQuery(
    (agent) => agent.invitations(),
    '',
    () => false,
  )
  const campaign = selectRepresentativeCampaign(work)
  if (campaign === undefined) return null
  const text = messages.campaigns
  // Only an invitation with the same purpose leads to consents that cover this campaign.
  const invitation = invitations.value?.find(({ purpose }) => purpose === campaign.purpose)
  const confidence = mergeConfidenceReports(work.campaigns.map((one) => one.confidence))
  const states = TASK_STATES.filter((state) => state !== 'undecidable' || countTasksInStates(work, state) > 0)
  return (
    <div class={invitation === undefined ? 'progress' : 'progress pair'}>
      <div>
        <progress
          class="whole"
          max={work.tasks.length}
          value={countTasksInStates(work, 'accepted', 'failed')}
          aria-label={text.finished}
        />
        <ul class="rows counts">
          {states.map((state) => (
            <ListRow key={state} name={text.states[state]} note={noteOf(work, state)}>
              {count(countTasksInStates(work, state))}
            </ListRow>
          ))}
          <ListRow name={<b>{text.all}</b>}>
            <b>{count(work.tasks.length)}</b>
          </ListRow>
        </ul>
        {work.campaigns.some(({ isComplete }) => !isComplete) && <p role="status">{text.reading}</p>}
        <FailedTasks tasks={work.tasks} />
        {campaign.state === 'running' && <VolunteerSummary campaign={campaign} />}
        <Throughput work={work} />
        {confidence !== undefined && confidence.results > 0 && (
          <Section title={text.verification}>
            <p>{text.confidence(confidence)}</p>
            {confidence.corrected.length > 0 && (
              <p role="alert">{text.saveAgain(confidence.corrected.length)}</p>
            )}
          </Section>
        )}
        <TaskList tasks={work.tasks} />
      </div>
      {invitation !== undefined && <InvitationCard invitation={invitation} />}
    </div>
  )
}

function noteOf(work: CampaignsWithTasks, state: TaskState): string | undefined {
  const { notes } = messages.campaigns
  const { assurance = 'strict', f = 1, state: ending } = selectRepresentativeCampaign(work) ?? {}
  if (state === 'undecidable')
    return ending === 'cancelled' || ending === 'expired' ? notes.ended : notes.undecidable
  if (state === 'accepted') {
    if (assurance === 'checked') return notes.checked
    if (f === 0) return notes.single
    return assurance === 'adaptive' ? notes.trusted : notes.accepted
  }
  const provisional = work.tasks.filter((task) => task.provisional).length
  return state === 'running' && provisional > 0 ? notes.provisional(provisional) : undefined
}

function Throughput({ work }: { work: CampaignsWithTasks }): JSX.Element | null {
  const { bucketMs, bars } = countResultsPerInterval(work, Date.now())
  if (bars.length === 0) return null
  const text = messages.campaigns
  const peak = Math.max(...bars.map(({ results }) => results))
  return (
    <Section title={text.throughput} note={text.peak(peak, span(bucketMs))}>
      <BarChart
        bars={bars.map(({ at, results }) => ({
          name: bucketMs < 60_000 ? formatTimeWithSeconds(at) : moment(at),
          value: results,
        }))}
      />
    </Section>
  )
}

/** Formats a time of day with seconds, such as "21:14:05". */
function formatTimeWithSeconds(at: number): string {
  return `${moment(at)}:${String(new Date(at).getSeconds()).padStart(2, '0')}`
}
