import { setTimeout as sleep } from 'node:timers/promises'
import {
  type AdmissionModeView,
  type CampaignSummaryView,
  type ControlClient,
  hasAgentFeature,
  mergeTransfers,
  type QueuedJob,
  type StallCauseView,
  type VolunteerCountsView,
} from '@askee/client'
import { shellQuote } from '@askee/core'
import { formatDuration } from '@askee/core/text'
import { formatLostWork, formatTaskFailure, type AwaitedCampaigns as SubmittedCampaigns } from '@askee/jobs'
import { formatCount } from '../../terminal/count.ts'
import { extractAgentOptions, printNpxHint } from '../../terminal/hints.ts'
import { escapeTerminalText } from '../../terminal/output.ts'
import { ProgressLine } from '../../terminal/progress-line.ts'
import { formatTimeLeft } from '../../terminal/time.ts'
import { formatTransfer } from '../../terminal/transfers.ts'
import { describeBlockedPeers } from '../agent/peer-paths.ts'
import { describeUnadmitted, readAdmissionMode } from '../project/volunteers-admit.ts'
import { formatWaits, isStalled } from './wait-reasons.ts'

/** When a job is first checked for a stall, and the interval from then on. An unchanged note is not repeated. */
const FIRST_STALL_CHECK_MS = 3_000
const STALL_CHECK_MS = 7_000
/** The interval for checking whether a limited relay keeps volunteers out. */
const PATH_POLL_MS = 10_000
const POLL_MS = 1_000
const POLL_MS_PER_VOLUNTEER = 3

export interface AwaitedCampaigns extends SubmittedCampaigns {
  /** How to get the results later, as text appended to "Ctrl-C leaves the campaign running". Default: ": askee results ID". */
  readonly again?: string | undefined
  /** Called with the campaigns' summaries at each poll. */
  readonly onPoll?: (campaigns: readonly CampaignSummaryView[]) => void
}

/** Shortens a campaign ID to a prefix that is still unique among millions of campaigns. */
export function shortId(id: string): string {
  return id.slice(0, 12)
}

/** Reports progress, failures and missing volunteers on standard error until the returned function is called. */
export function reportWhileWaiting(client: ControlClient, awaited: AwaitedCampaigns): () => void {
  const progress = new ProgressLine()
  const done = new AbortController()
  // The code that waits for the results meets the same errors, and reports them.
  void report(client, awaited, progress, done.signal).catch(() => undefined)
  return () => {
    done.abort()
    progress.clear()
  }
}

async function report(
  client: ControlClient,
  awaited: AwaitedCampaigns,
  progress: ProgressLine,
  signal: AbortSignal,
): Promise<void> {
  const started = performance.now()
  const describe = createProgressFormatter()
  let nextStallCheck = FIRST_STALL_CHECK_MS
  let answersBefore = 0
  let answeredAt = 0
  let nextPathPoll = PATH_POLL_MS
  const reported = new Set<string>()
  const noteOnce = (key: string, text: string): void => {
    if (reported.has(key)) return
    reported.add(key)
    progress.clear()
    printNpxHint(text)
  }
  for (;;) {
    const campaigns = (await client.campaigns()).filter(({ id }) => awaited.ids.includes(id))
    signal.throwIfAborted()
    const elapsed = performance.now() - started
    const running = campaigns.filter(({ state }) => state === 'running')
    awaited.onPoll?.(campaigns)
    for (const { id, held, lost, failure, stalled, stranded, lostBlocks } of running) {
      if (lostBlocks) noteOnce('lost-blocks', formatLostBlocks(id))
      if (stranded) noteOnce('stranded', formatStrandedTasks(id, stranded))
      const remedy = formatStorageRemedy(stalled)
      if (remedy !== undefined) noteOnce(remedy, remedy)
      if (held) noteOnce(id, formatHold(id))
      // Lost progress is routine, and is reported at the end. Failing checkpoints may need a remedy now.
      for (const line of formatLostWork(lost && { ...lost, replicas: 0 }))
        noteOnce(`${lost?.checkpointCode}`, line)
      if (failure === undefined) continue
      noteOnce(failure.cause, `A task failed at a volunteer: ${formatTaskFailure(failure, awaited.context)}`)
    }
    const first = running.find(({ held }) => !held)
    if (first !== undefined && elapsed >= nextStallCheck) {
      nextStallCheck = elapsed + STALL_CHECK_MS
      const answers = campaigns.reduce((sum, one) => sum + one.accepted + one.provisional, 0)
      const hasAdvanced = answers > answersBefore
      if (hasAdvanced) answeredAt = elapsed
      const stall = hasAdvanced
        ? undefined
        : await describeStall(client, awaited, first, elapsed - answeredAt)
      answersBefore = answers
      signal.throwIfAborted()
      if (stall !== undefined)
        noteOnce(
          stall.key,
          `${stall.text}\nStill waiting. Ctrl-C leaves the job running${formatNextSteps(first.id, awaited.again)}`,
        )
    }
    if (first !== undefined && elapsed >= nextPathPoll) {
      nextPathPoll = elapsed + PATH_POLL_MS
      const status = await client.status(signal, 0)
      const blocked = describeBlockedPeers(status)
      if (blocked !== undefined) noteOnce(`path/${status.blockedPeers?.example.reason}`, blocked)
    }
    const line = describe(campaigns, elapsed)
    progress.update(() => line)
    // The agent counts its volunteers for each poll.
    await sleep(Math.max(POLL_MS, POLL_MS_PER_VOLUNTEER * (first?.volunteers.ready ?? 0)), undefined, {
      signal,
    })
  }
}

/** Explains a job that does not advance, or lacks volunteers at its start. `key` changes only with the causes. */
async function describeStall(
  client: ControlClient,
  awaited: AwaitedCampaigns,
  campaign: CampaignSummaryView,
  msSinceAnswer: number,
): Promise<{ key: string; text: string } | undefined> {
  const { id, accepted, transfers, admission, volunteers } = campaign
  const site = accepted === 0 && (await describeAwaitedSite(client, awaited, campaign))
  if (site) return { key: 'site', text: site }
  const waits = hasAgentFeature(await client.status(undefined, 0), 'waits') && (await client.jobWaits(id))
  if (waits && waits.machines.length > 0 && isStalled(waits, msSinceAnswer))
    return {
      key: [...waits.tasks, ...waits.machines].map(({ reason }) => reason).join(),
      text: `${shortId(id)} has:\n${formatWaits(shortId(id), waits)}\n${formatWhyHint(id)}`,
    }
  if (accepted > 0 || transfers) return undefined
  const mode = admission ?? (await readAdmissionMode(client))
  const text = describeMissingVolunteers(awaited, volunteers, mode) ?? refusals(campaign)
  if (text === null) return undefined
  const lines = [text, await describeUnadmitted(client), waits && formatWhyHint(id)]
  return { key: text, text: lines.filter(Boolean).join('\n') }
}

export function formatWhyHint(id: string): string {
  return `See what it waits for at any time: askee jobs why ${shortId(id)}${extractAgentOptions(process.argv)}`
}

/** A site's nodes usually start after the job, and one of an own site suffices. */
async function describeAwaitedSite(
  client: ControlClient,
  { assurance, engines }: AwaitedCampaigns,
  { volunteers: { ready } }: CampaignSummaryView,
): Promise<string | undefined> {
  if (ready > 0 || assurance !== 'audited' || engines === 'diverse') return undefined
  const { volunteers = [] } = (await client.volunteers({ limit: 1000 }).catch(() => undefined)) ?? {}
  const site = volunteers.find(({ own, siteNodes }) => own && siteNodes !== undefined)
  if (site === undefined) return undefined
  return `No node of the site ${escapeTerminalText(site.label ?? site.node)} has offered to work on this job yet (${site.siteNodes} connected). One is enough; askee lend starts one.`
}

export const STALL_LABELS: Readonly<Record<StallCauseView, string>> = {
  'disk-full': 'disk full',
  'disk-error': 'disk error',
  'storage-limit': 'storage limit',
  held: 'held',
  'no-volunteers': 'no volunteers',
  'few-volunteers': 'too few volunteers',
  'volunteers-paused': 'volunteers paused',
}

const STORAGE_REMEDIES: Readonly<Partial<Record<StallCauseView, string>>> = {
  'disk-full': "the agent's disk is full. Free some space",
  'disk-error': 'the agent cannot write to its disk. Check the disk and your quota',
  'storage-limit': 'the agent has reached its storage limit. Restart it with a larger --storage-gb',
}

export function formatLostBlocks(id: string): string {
  return `Data of ${shortId(id)} was damaged on the agent's disk. The command that submitted it sends it again, while it waits or when you repeat it.`
}

/** Explains a stall that the agent's storage causes. Returns undefined for any other. */
export function formatStorageRemedy(cause: StallCauseView | undefined): string | undefined {
  const remedy = cause && STORAGE_REMEDIES[cause]
  return (
    remedy &&
    `Results wait at the volunteers, because ${remedy}, or delete ended jobs: askee jobs delete --older-than 7d${extractAgentOptions(process.argv)}. The job then continues.`
  )
}

export function formatUnsentTasks({ id, labels: { unsent = 0 } }: QueuedJob): string {
  return `${shortId(id)} lacks ${formatCount(unsent, 'task')}. If its command has ended, repeat it to send the rest.`
}

export function formatStrandedTasks(id: string, count: number): string {
  return `${shortId(id)} has ${formatCount(count, 'task')} that no present volunteer can finish. ${formatWhyHint(id)}`
}

export function formatHold(id: string): string {
  return `${shortId(id)} is held: begun tasks finish, and no other starts. To continue: askee jobs release ${shortId(id)}${extractAgentOptions(process.argv)}`
}

/** Formats how to get a running campaign's results and how to end it, as the end of a sentence. */
export function formatNextSteps(id: string, again: AwaitedCampaigns['again']): string {
  const options = extractAgentOptions(process.argv, ['--data', '--control', '--host', '--output-dir'])
  const resume = again ?? `: askee results ${shortId(id)}${options}`
  return `${resume}; to end it: askee jobs cancel ${shortId(id)}${extractAgentOptions(process.argv)}`
}

type ProgressFormatter = (campaigns: readonly CampaignSummaryView[], elapsed: number) => string

/** Returns a function that describes progress. It estimates the time left from the tasks decided since its first call. */
export function createProgressFormatter(): ProgressFormatter {
  let before: number | undefined
  let done = 0
  let lastDoneAt = 0
  return (campaigns, elapsed) => {
    const sum = (of: (campaign: CampaignSummaryView) => number | undefined): number =>
      campaigns.reduce((total, campaign) => total + (of(campaign) ?? 0), 0)
    const maxOf = (of: (campaign: CampaignSummaryView) => number | undefined): number =>
      Math.max(0, ...campaigns.map((campaign) => of(campaign) ?? 0))
    // A later campaign may have taken over tasks of an ended one.
    const takenOver = sum((c) => (c.state === 'running' ? 0 : c.tasks - (c.outcomes?.tasks ?? c.tasks)))
    const tasks = sum((c) => c.tasks) - takenOver
    const decided = sum((c) => c.accepted + c.undecided) - takenOver
    const provisional = sum((c) => c.provisional)
    // Most provisional results need no more work, only the checks of later ones.
    const found = decided + provisional
    before ??= found
    if (found - before > done) lastDoneAt = elapsed
    done = found - before
    const ready = maxOf((c) => c.volunteers.ready)
    const frozen = maxOf((c) => c.volunteers.frozen)
    const paused = maxOf((c) => c.volunteers.paused)
    const unconsented = maxOf((c) => c.volunteers.unconsented)
    const failed = sum((c) => c.outcomes?.failed ?? c.failed)
    const refused = sum((c) => c.refused)
    const answered = sum((c) => c.answered)
    const doubted = sum((c) => c.doubted)
    const longest = Math.floor(maxOf((c) => c.progress?.cpuTimeMs) / 1000) * 1000
    const causes = campaigns
      .filter(({ state }) => state === 'running')
      .map(({ held, stalled }) => stalled ?? (held ? 'held' : undefined))
    const cause = causes.every(Boolean) ? causes[0] : undefined
    const stranded = sum((c) => c.stranded)
    const transfers = mergeTransfers(campaigns)
    const parts = [
      (ready > 0 || transfers.length === 0) && formatCount(ready, 'volunteer'),
      frozen > 0 && `${frozen} in use by the owner`,
      paused > 0 && `${paused} more paused`,
      unconsented > 0 && `${unconsented} more whose consent has ended`,
      `${decided} of ${formatCount(tasks, 'task')} decided`,
      answered > 0 && `${answered} answered and waiting for another vote`,
      failed > 0 && `${failed} failed`,
      doubted > 0 && `${formatCount(doubted, 'earlier result')} in doubt (see askee volunteers)`,
      provisional > 0 && `${provisional} provisional`,
      refused > 0 && `${formatCount(refused, 'answer')} not right`,
      longest > 0 && `longest task at ${formatDuration(longest)} of CPU time`,
      stranded > 0 && `${stranded} that no present volunteer can finish`,
      cause
        ? `waiting: ${STALL_LABELS[cause]}`
        : stranded === 0 && formatTimeLeft(done, tasks - before, lastDoneAt, elapsed),
    ]
    return [parts.filter(Boolean).join(', '), ...transfers.map(formatTransfer)].join('; ')
  }
}

/** A warning if the checker has rejected answers, or null. */
function refusals({ refused }: Pick<CampaignSummaryView, 'refused'>): string | null {
  if (refused === 0) return null
  return `The checker has rejected ${formatCount(refused, 'answer')} and accepted none. No new task starts until it accepts one. Is the checker correct?`
}

/** The reasons why a volunteer that offered to work may get no tasks. */
const UNAVAILABLE_REASONS = [
  ['paused', 'paused by the owner or waiting for the computer to be idle'],
  ['gone', 'gone'],
  ['unconsented', 'whose consent has ended (they can renew it, or accept a new invitation)'],
  ['ending', 'whose consent ends within a minute'],
  ['cramped', 'whose consent allows too little disk for it'],
  ['disreputable', 'below --min-reputation'],
  ['unattested', 'that --attested leaves out (their Askee is older than yours, or does not sandbox tasks)'],
  ['accused', 'proven wrong'],
] as const

/** Formats how many volunteers are available, by engine, and how many are not: `1 volunteer so far (v8 1), 2 gone`. */
export function formatVolunteerCounts({
  ready,
  engines,
  paused = 0,
  unconsented = 0,
  ...rest
}: VolunteerCountsView): string {
  const others = { ...rest, paused, unconsented, gone: rest.gone - paused - unconsented }
  const names = Object.entries(engines).map(([engine, n]) => `${engine} ${n}`)
  const here = `${formatCount(ready, 'volunteer')} so far${names.length === 0 ? '' : ` (${names.join(', ')})`}`
  const unable = UNAVAILABLE_REASONS.flatMap(([why, text]) =>
    others[why] === 0 ? [] : [`${others[why]} ${text}`],
  )
  return [here, ...unable].join(', ')
}

function formatRecruitingAdvice(mode: AdmissionModeView, purpose: string): string {
  const options = extractAgentOptions(process.argv)
  const terms = `--purpose ${shellQuote(escapeTerminalText(purpose))}${options}`
  const approve = `askee volunteers approve NODE${options}`
  return {
    anyone: `To invite more: askee invite create ${terms}`,
    invited: `This job needs a private invitation. To invite more: askee invite create --private ${terms}`,
    approved: `This job admits only machines that you approve. See who has asked: askee volunteers${options}. Admit one with: ${approve}`,
    fleet: `This job admits only your fleet. Admit another machine with: ${approve}`,
  }[mode]
}

/** Describes the volunteers that a campaign still needs; null if it has enough. */
export function describeMissingVolunteers(
  { f, engines, assurance, purpose, isProven }: Omit<AwaitedCampaigns, 'ids'>,
  volunteers: VolunteerCountsView,
  mode: AdmissionModeView = 'anyone',
): string | null {
  const { ready, engines: byEngine } = volunteers
  const replicas = { strict: 2 * f + 1, audited: f + 1, adaptive: f + 1, checked: 1 }[assurance]
  const full = Math.max(replicas, engines === 'diverse' ? 2 : 1)
  const lacksEngine = engines === 'diverse' && Object.keys(byEngine).length < 2
  if (volunteers.own || (ready >= full && !lacksEngine)) return null
  const known = Object.keys(byEngine)[0]
  const proofs = isProven
    ? ' To prove answers, a node also needs o1js and a consent of 1,024 MiB a task (askee help researchers/checkers#proofs); its log says what it lacks.'
    : ''
  const vote = f === 0 || assurance === 'checked' ? '' : ` (${f + 1} equal results decide)`
  const other =
    known === undefined ? ' with two different engines' : `, one of them with an engine other than ${known}`
  const meanwhile =
    ready > f && !lacksEngine
      ? 'Until more join, tasks run with fewer replicas.'
      : 'Tasks wait for volunteers until the deadline.'
  const hint =
    ready === 0 && (volunteers.paused ?? 0) > 0
      ? 'Their consent covers the work. It starts when they resume; the owner sees why with: askee why'
      : ready > 0 || UNAVAILABLE_REASONS.some(([why]) => (volunteers[why] ?? 0) > 0)
        ? meanwhile
        : `No volunteer has answered. A volunteer may be offline, paused or in use, or its consent may not cover this work (purpose "${escapeTerminalText(purpose)}", kind of work, memory, task duration, storage or network). Its owner sees the cause with: askee why.${proofs} ${formatRecruitingAdvice(mode, purpose)}`
  return `${formatVolunteerCounts(volunteers)}; it needs ${Math.max(full, lacksEngine ? ready + 1 : 0)}${vote}${lacksEngine ? other : ''}. ${hint}`
}
