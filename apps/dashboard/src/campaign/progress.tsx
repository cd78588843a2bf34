import { totalConfidence } from '@askee/client'
import type { JSX } from 'preact'
import { usePolled } from '../agent/polling.ts'
import { Bars } from '../parts/bars.tsx'
import { Headline, Row, Section } from '../parts/basics.tsx'
import { Invitation } from '../parts/invitation.tsx'
import { count, moment, span } from '../words/format.ts'
import { words } from '../words/index.ts'
import { FailedTasks } from './failed-tasks.tsx'
import { TaskList } from './task-list.tsx'
import { Volunteers } from './volunteers.tsx'
import {
  countOf,
  currentCampaign,
  resultsOverTime,
  TASK_STATES,
  type TaskState,
  timeLeft,
  volunteersNeeded,
  type Work,
} from './work.ts'

/** Shows the progress of a campaign or job, with the estimated time left or the reason why it is waiting. */
export function WorkHeadline({ name, work }: { name: string; work: Work }): JSX.Element {
  const percent = Math.floor((100 * countOf(work, 'accepted', 'failed')) / Math.max(1, work.tasks.length))
  return <Headline say={words.campaigns.done(words.quoted(name), percent)} because={because(work)} />
}

function because(work: Work): string {
  const text = words.campaigns
  const campaign = currentCampaign(work)
  if (campaign === undefined) return ''
  const failed = countOf(work, 'failed')
  if (campaign.state === 'finished' && failed > 0) return text.failures.total(failed)
  if (campaign.state !== 'running') return text.over[campaign.state]
  const { ready, paused = 0, frozen = 0 } = campaign.volunteers
  if (ready === frozen) return paused + frozen > 0 ? text.waitsForPaused : text.waits
  if (ready < volunteersNeeded(campaign)) return text.waitsForMore(volunteersNeeded(campaign) - ready)
  if (countOf(work, 'running', 'pending') === 0) return text.auditing
  const left = timeLeft(work, Date.now())
  return left === undefined ? text.noPace : text.left(span(Math.max(1000, left)))
}

/** The detail sections of a campaign's or job's screen, below its headline and buttons. */
export function WorkDetails({ work }: { work: Work }): JSX.Element | null {
  const invitations = usePolled(
    (agent) => agent.invitations(),
    '',
    () => false,
  )
  const campaign = currentCampaign(work)
  if (campaign === undefined) return null
  const text = words.campaigns
  // Only an invitation with the same purpose leads to consents that cover this campaign.
  const invitation = invitations.value?.find(({ purpose }) => purpose === campaign.purpose)
  const confidence = totalConfidence(work.campaigns.map((one) => one.confidence))
  const states = TASK_STATES.filter((state) => state !== 'undecidable' || countOf(work, state) > 0)
  return (
    <div class={invitation === undefined ? 'progress' : 'progress pair'}>
      <div>
        <progress
          class="whole"
          max={work.tasks.length}
          value={countOf(work, 'accepted', 'failed')}
          aria-label={text.finished}
        />
        <ul class="rows counts">
          {states.map((state) => (
            <Row key={state} name={text.states[state]} note={noteOf(work, state)}>
              {count(countOf(work, state))}
            </Row>
          ))}
          <Row name={<b>{text.all}</b>}>
            <b>{count(work.tasks.length)}</b>
          </Row>
        </ul>
        {work.campaigns.some(({ isComplete }) => !isComplete) && <p role="status">{text.reading}</p>}
        <FailedTasks tasks={work.tasks} />
        {campaign.state === 'running' && <Volunteers campaign={campaign} />}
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
      {invitation !== undefined && <Invitation invitation={invitation} />}
    </div>
  )
}

function noteOf(work: Work, state: TaskState): string | undefined {
  const { notes } = words.campaigns
  const { assurance = 'strict', f = 1, state: ending } = currentCampaign(work) ?? {}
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

function Throughput({ work }: { work: Work }): JSX.Element | null {
  const { bucketMs, bars } = resultsOverTime(work, Date.now())
  if (bars.length === 0) return null
  const text = words.campaigns
  const peak = Math.max(...bars.map(({ results }) => results))
  return (
    <Section title={text.throughput} note={text.peak(peak, span(bucketMs))}>
      <Bars
        bars={bars.map(({ at, results }) => ({
          name: bucketMs < 60_000 ? second(at) : moment(at),
          value: results,
        }))}
      />
    </Section>
  )
}

/** Formats a time of day with seconds, such as "21:14:05". */
function second(at: number): string {
  return `${moment(at)}:${String(new Date(at).getSeconds()).padStart(2, '0')}`
}
