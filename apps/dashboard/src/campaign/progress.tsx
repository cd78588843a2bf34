import { type ConfidenceView, mergeConfidenceReports, mergeTransfers } from '@askee/client'
import type { JSX } from 'preact'
import { usePolledQuery } from '../agent/polling.ts'
import { BarChart } from '../components/bar-chart.tsx'
import { Headline, ListRow, Section } from '../components/basics.tsx'
import { TransferList } from '../components/transfers.tsx'
import { count, messages, moment, roughSpan, span } from '../i18n/index.ts'
import { describeTransfer } from '../i18n/status-text.ts'
import { BlockedPeersAlert } from '../network/paths.tsx'
import { InvitationCard } from '../volunteers/invitation.tsx'
import { describeFaultyHosts, WaitingVolunteers } from '../volunteers/manage.tsx'
import { VolunteerWarnings } from '../volunteers/warnings.tsx'
import { FailedTasks } from './failed-tasks.tsx'
import { TaskBar } from './task-bar.tsx'
import { type ReplaceInput, TaskList } from './task-list.tsx'
import { JobTimeline } from './timeline.tsx'
import { describeProblem, JobWaits } from './waits.tsx'
import {
  type CampaignsWithTasks,
  countResultsPerInterval,
  countTasksInStates,
  estimateTimeLeft,
  findVolunteerInvitation,
  selectRepresentativeCampaign,
  TASK_STATES,
  type TaskState,
} from './work.ts'

/** Shows the progress of a campaign or job, with the estimated time left or the reason why it is waiting. */
export function ProgressHeadline({ name, work }: { name: string; work: CampaignsWithTasks }): JSX.Element {
  const text = messages.campaigns
  const percent = Math.floor((100 * countTasksInStates(work, 'accepted')) / Math.max(1, work.tasks.length))
  const failed = countTasksInStates(work, 'failed')
  const waiting = useWaitingCount(work)
  const because = `${failed > 0 ? text.failures.total(failed) : ''} ${outlook(work, waiting)}`.trim()
  return (
    <>
      <Headline say={text.done({ name: messages.quoted(name), percent })} because={because} />
      <VolunteerWarnings />
    </>
  )
}

/** How many computers wait for approval while the job runs. */
function useWaitingCount(work: CampaignsWithTasks): number {
  const isRunning = selectRepresentativeCampaign(work)?.state === 'running'
  const { value: waiting = 0 } = usePolledQuery(
    async (agent) => (isRunning ? (await agent.volunteers({ state: 'waiting', limit: 1 })).matches : 0),
    String(isRunning),
    () => isRunning,
  )
  return waiting
}

function outlook(work: CampaignsWithTasks, waiting: number): string {
  const text = messages.campaigns
  const campaign = selectRepresentativeCampaign(work)
  if (campaign === undefined) return ''
  const failed = countTasksInStates(work, 'failed')
  if (campaign.state === 'finished' && failed > 0) return ''
  if (campaign.state === 'cancelled' && failed >= (campaign.job?.maxFailures || Infinity)) return ''
  if (campaign.state !== 'running') return text.over[campaign.state]
  const { stalled } = campaign
  if (stalled === 'disk-full' || stalled === 'disk-error' || stalled === 'storage-limit')
    return text.waitsForSpace(text.stalled[stalled])
  if (campaign.held) return text.queue.isHeld
  const left = estimateTimeLeft(work, Date.now())
  const [problem] = campaign.problems ?? []
  const failing =
    problem && text.failing({ computers: problem.count, cause: describeProblem(problem.code)[0] })
  if (failing && (stalled || !left)) return failing
  if (stalled && waiting > 0) return `${messages.admission.waiting(waiting)}.`
  if (stalled === 'volunteers-paused') return text.waitsForPaused
  if (stalled === 'no-volunteers') return text.waits
  const stranded = work.campaigns.reduce((sum, { stranded = 0 }) => sum + stranded, 0)
  if (stranded > 0) return text.stranded(stranded)
  if (stalled) return text.waitsForAnother
  const [transfer] = mergeTransfers(work.campaigns)
  if (transfer !== undefined && !left) return describeTransfer(transfer, messages)
  if (countTasksInStates(work, 'running', 'pending') === 0) return text.auditing
  return left === undefined ? text.noPace : text.left(roughSpan(left))
}

/** The detail sections of a campaign's or job's screen, below its headline and buttons. */
export function ProgressDetails(props: {
  work: CampaignsWithTasks
  onReplace?: ReplaceInput
}): JSX.Element | null {
  const { work, onReplace } = props
  const waiting = useWaitingCount(work)
  const invitations = usePolledQuery(
    (agent) => agent.invitations(),
    '',
    () => false,
  )
  const campaign = selectRepresentativeCampaign(work)
  if (campaign === undefined) return null
  const text = messages.campaigns
  const invitation =
    campaign.state === 'running'
      ? findVolunteerInvitation(invitations.value ?? [], campaign.purpose)
      : undefined
  const confidence = mergeConfidenceReports(work.campaigns.map((one) => one.confidence))
  const states = TASK_STATES.filter((state) => state !== 'undecidable' || countTasksInStates(work, state) > 0)
  const running = countTasksInStates(work, 'running')
  const answered = work.tasks.filter((task) => task.answered).length
  const provisional = work.tasks.filter((task) => task.provisional).length
  const rows = states.map((state) => (
    <ListRow
      key={state}
      name={text.states[state]}
      note={noteOf(work, state)}
      value={count(state === 'running' ? running - answered : countTasksInStates(work, state))}
    />
  ))
  return (
    <div class={invitation === undefined ? 'progress' : 'progress with-invitation'}>
      <div>
        {campaign.state === 'running' && <BlockedPeersAlert />}
        {waiting > 0 && <WaitingVolunteers />}
        <TaskBar
          done={countTasksInStates(work, 'accepted')}
          failed={countTasksInStates(work, 'failed')}
          answered={answered}
          all={work.tasks.length}
        />
        <ul class="rows counts">
          {rows[0]}
          {answered > 0 && (
            <ListRow
              name={text.answered}
              note={provisional > 0 ? text.notes.provisional(provisional) : undefined}
              value={count(answered)}
            />
          )}
          {rows.slice(1)}
          <ListRow name={<b>{text.all}</b>} value={<b>{count(work.tasks.length)}</b>} />
        </ul>
        {work.campaigns.some(({ isComplete }) => !isComplete) && <p role="status">{text.reading}</p>}
        <TransferList transfers={mergeTransfers(work.campaigns)} />
        <FailedTasks tasks={work.tasks} />
        {campaign.state === 'running' && <JobWaits id={campaign.id} />}
        <TaskList tasks={work.tasks} onReplace={onReplace} />
        <JobTimeline key={campaign.id} campaign={campaign.id} isRunning={campaign.state === 'running'} />
        <LostWork work={work} />
        <Throughput work={work} />
        {confidence !== undefined && confidence.results > 0 && (
          <Section title={text.verification}>
            <details>
              <summary>{text.confidence.audits(confidence)}</summary>
              <p>{describeBound(confidence)}</p>
            </details>
            {confidence.faultyHosts && <p role="alert">{describeFaultyHosts(confidence.faultyHosts)}</p>}
            {confidence.corrected.length > 0 && (
              <p role="alert">{text.saveAgain(confidence.corrected.length)}</p>
            )}
          </Section>
        )}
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
  return undefined
}

function LostWork({ work }: { work: CampaignsWithTasks }): JSX.Element | null {
  const losses = work.campaigns.flatMap(({ lost }) => lost ?? [])
  if (losses.length === 0) return null
  const text = messages.campaigns.lost
  const sum = (field: 'replicas' | 'cpuTimeMs' | 'checkpoints'): number =>
    losses.reduce((total, lost) => total + lost[field], 0)
  const code = losses.flatMap(({ checkpointCode }) => checkpointCode ?? []).pop()
  return (
    <Section title={text.title}>
      {sum('replicas') > 0 && (
        <p>{text.progress({ times: sum('replicas'), time: span(sum('cpuTimeMs')) })}</p>
      )}
      {code !== undefined && <p>{text.checkpoints({ failed: sum('checkpoints'), code })}</p>}
    </Section>
  )
}

function Throughput({ work }: { work: CampaignsWithTasks }): JSX.Element | null {
  const { bucketMs, bars } = countResultsPerInterval(work, Date.now())
  if (bars.length === 0) return null
  const text = messages.campaigns
  const peak = Math.max(...bars.map(({ results }) => results))
  const nameOf = (at: number): string =>
    bucketMs < 60_000 ? `${moment(at)}:${String(new Date(at).getSeconds()).padStart(2, '0')}` : moment(at)
  return (
    <Section title={text.throughput} note={text.peak({ results: peak, interval: span(bucketMs) })}>
      <BarChart bars={bars.map(({ at, results }) => ({ name: nameOf(at), value: results }))} />
    </Section>
  )
}

function describeBound({ results, wrongAtMost, refereed }: ConfidenceView): string {
  const text = messages.campaigns.confidence
  if (wrongAtMost === 0 && refereed >= results) return text.certain
  return wrongAtMost >= results - refereed ? text.tooFew : text.bound(wrongAtMost)
}
