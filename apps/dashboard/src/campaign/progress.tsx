import {
  type ConfidenceView,
  hasFreePlace,
  type JobTasksView,
  mergeConfidenceReports,
  mergeTransfers,
} from '@askee/client'
import type { JSX } from 'preact'
import { usePolledQuery } from '../agent/polling.ts'
import { BarChart } from '../components/bar-chart.tsx'
import { Fold, Headline, Section } from '../components/basics.tsx'
import { Squares } from '../components/squares.tsx'
import { TransferList } from '../components/transfers.tsx'
import { historyMessages } from '../i18n/history.ts'
import { messages, moment, roughSpan, span } from '../i18n/index.ts'
import { describeTransfer } from '../i18n/status-text.ts'
import { BlockedPeersAlert } from '../network/paths.tsx'
import { InvitationCard } from '../volunteers/invitation.tsx'
import { describeFaultyHosts, WaitingVolunteers } from '../volunteers/manage.tsx'
import { VolunteerWarnings } from '../volunteers/warnings.tsx'
import { FailedTasks } from './failed-tasks.tsx'
import { TaskList, type TaskListProps } from './task-list.tsx'
import { JobTimeline } from './timeline.tsx'
import { describeProblem, JobWaits, type JobWithWaits } from './waits.tsx'
import {
  countOpenTasks,
  countResultsPerInterval,
  estimateTimeLeft,
  FIRST_TASKS,
  findVolunteerInvitation,
  selectRepresentativeCampaign,
} from './work.ts'

/** A chart of fewer results over time shows nothing that the timeline does not. */
const MIN_CHARTED_TASKS = 100

/** Shows the progress of a campaign or job, with the estimated time left or the reason why it is waiting. */
export function ProgressHeadline({ name, work }: { name: string; work: JobTasksView }): JSX.Element {
  const text = messages.campaigns
  const { accepted, failed, all } = work.counts
  const percent = Math.floor((100 * accepted) / Math.max(1, all))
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
function useWaitingCount(work: JobTasksView): number {
  const isRunning = selectRepresentativeCampaign(work)?.state === 'running'
  const { value: waiting = 0 } = usePolledQuery(
    async (agent) => (isRunning ? (await agent.volunteers({ state: 'waiting', limit: 1 })).matches : 0),
    String(isRunning),
    () => isRunning,
  )
  return waiting
}

function outlook(work: JobTasksView, waiting: number): string {
  const text = messages.campaigns
  const campaign = selectRepresentativeCampaign(work)
  if (campaign === undefined) return ''
  const { failed } = work.counts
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
  if (stalled || work.campaigns.some(({ stranded }) => stranded)) return text.waitsForAnother
  const [transfer] = mergeTransfers(work.campaigns)
  if (transfer !== undefined && !left) return describeTransfer(transfer, messages)
  if (countOpenTasks(work) === 0) return text.auditing
  return left === undefined ? text.noPace : text.left(roughSpan(left))
}

/** The sections of a job's screen below its headline and buttons. A job that has ended begins with its results. */
export function ProgressDetails(
  props: TaskListProps & { work: JobWithWaits; agreement?: JSX.Element | false; isFromWindow?: boolean },
): JSX.Element | null {
  const { work, query, onQuery, agreement, isFromWindow = false } = props
  const waiting = useWaitingCount(work)
  const campaign = selectRepresentativeCampaign(work)
  if (campaign === undefined) return null
  const text = messages.campaigns
  const { counts } = work
  const isRunning = campaign.state === 'running'
  const { accepted, ...others } = text.states
  const list = <TaskList {...props} />
  const beginsWithResults = !isRunning && counts.accepted > 0
  return (
    <div class="progress">
      {isRunning && <BlockedPeersAlert />}
      {waiting > 0 && <WaitingVolunteers />}
      <AuditAlerts work={work} />
      {beginsWithResults && list}
      <div class="job-picture">
        <Squares
          picture={work.picture}
          labels={{ accepted, answered: text.answered, ...others }}
          selected={query.square}
          onSelect={(square) => onQuery(square === query.square ? FIRST_TASKS : { ...FIRST_TASKS, square })}
        />
        {counts.provisional > 0 && <p class="quiet small">{text.notes.provisional(counts.provisional)}</p>}
        {counts.undecidable > 0 && (
          <p class="quiet small">
            {campaign.state === 'cancelled' || campaign.state === 'expired'
              ? text.notes.ended
              : text.notes.undecidable}
          </p>
        )}
      </div>
      <TransferList transfers={mergeTransfers(work.campaigns)} />
      <FailedTasks failures={work.failures} isFromWindow={isFromWindow} />
      {work.waits && <JobWaits waits={work.waits} />}
      {!beginsWithResults && list}
      <LostWork work={work} />
      <div class="part">
        {isRunning && (
          <Invitation purpose={campaign.purpose} isNeeded={campaign.stalled === 'no-volunteers'} />
        )}
        {(counts.accepted > 0 || agreement) && (
          <Fold
            title={text.verification}
            isOpen={
              Boolean(agreement) && (campaign.stalled === 'few-volunteers' || Boolean(campaign.stranded))
            }
          >
            {counts.accepted > 0 && <Verification work={work} />}
            {agreement}
          </Fold>
        )}
        <Fold title={historyMessages.title} isLazy>
          <JobTimeline key={campaign.id} campaign={campaign.id} isRunning={isRunning} />
          {counts.all >= MIN_CHARTED_TASKS && <Throughput work={work} />}
        </Fold>
      </div>
    </div>
  )
}

function Invitation({ purpose, isNeeded }: { purpose: string; isNeeded: boolean }): JSX.Element | null {
  const { value = [] } = usePolledQuery(
    (agent) => agent.invitations(),
    '',
    () => false,
  )
  const invitation = findVolunteerInvitation(value.filter(hasFreePlace), purpose)
  if (invitation === undefined) return null
  return (
    <Fold title={messages.jobs.invite} isOpen={isNeeded}>
      <InvitationCard invitation={invitation} />
    </Fold>
  )
}

function Verification({ work }: { work: JobTasksView }): JSX.Element {
  const text = messages.campaigns
  const confidence = mergeConfidenceReports(work.campaigns.map((one) => one.confidence))
  return (
    <>
      <p>
        {text.states.accepted}: {describeAssurance(work)}
      </p>
      {confidence !== undefined && confidence.results > 0 && (
        <p>
          {text.confidence.audits(confidence)} {describeBound(confidence)}
        </p>
      )}
    </>
  )
}

/** What the audits have found that the researcher must act on. */
function AuditAlerts({ work }: { work: JobTasksView }): JSX.Element {
  const { faultyHosts, corrected = [] } =
    mergeConfidenceReports(work.campaigns.map((one) => one.confidence)) ?? {}
  return (
    <>
      {faultyHosts && <p role="alert">{describeFaultyHosts(faultyHosts)}</p>}
      {corrected.length > 0 && <p role="alert">{messages.campaigns.saveAgain(corrected.length)}</p>}
    </>
  )
}

function describeAssurance(work: JobTasksView): string {
  const { notes } = messages.campaigns
  const { assurance, f } = selectRepresentativeCampaign(work) ?? {}
  if (assurance === 'checked') return notes.checked
  if (f === 0) return notes.single
  return assurance === 'adaptive' ? notes.trusted : notes.accepted
}

function LostWork({ work }: { work: JobTasksView }): JSX.Element | null {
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

function Throughput({ work }: { work: JobTasksView }): JSX.Element | null {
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
