import { setTimeout as sleep } from 'node:timers/promises'
import {
  type CampaignSummaryView,
  type ControlClient,
  mergeTransfers,
  type QueuedJob,
  type StallCauseView,
} from '@askee/client'
import { formatDuration } from '@askee/core/text'
import {
  formatLostWork,
  formatTaskFailure,
  type AwaitedCampaigns as SubmittedCampaigns,
  WaitReporter,
  withFlags,
} from '@askee/jobs'
import { formatCount } from '../../terminal/count.ts'
import { extractAgentOptions, printNpxHint } from '../../terminal/hints.ts'
import { ProgressLine } from '../../terminal/progress-line.ts'
import { formatTimeLeft } from '../../terminal/time.ts'
import { formatTransfer } from '../../terminal/transfers.ts'
import { describeBlockedPeers } from '../agent/peer-paths.ts'

/** The interval for checking whether a limited relay keeps volunteers out. */
const PATH_POLL_MS = 10_000
const POLL_MS = 1_000
const POLL_MS_PER_VOLUNTEER = 3
const PROOF_NEEDS =
  'To prove answers, a computer also needs o1js and a consent of 1,024 MiB a task (askee help researchers/checkers#proofs).'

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
  const waits = new WaitReporter(client, extractAgentOptions(process.argv))
  let nextPathPoll = PATH_POLL_MS
  const reported = new Set<string>()
  const noteOnce = (key: string, text: string): void => {
    if (reported.has(key)) return
    reported.add(key)
    progress.clear()
    printNpxHint(text)
  }
  for (;;) {
    const campaigns = (await client.campaigns(awaited.ids)).filter(({ id }) => awaited.ids.includes(id))
    signal.throwIfAborted()
    const elapsed = performance.now() - started
    const running = campaigns.filter(({ state }) => state === 'running')
    awaited.onPoll?.(campaigns)
    for (const { id, held, lost, failure, lostBlocks } of running) {
      if (lostBlocks) noteOnce('lost-blocks', formatLostBlocks(id))
      if (held) noteOnce(id, formatHold(id))
      // Lost progress is routine, and is reported at the end. Failing checkpoints may need a remedy now.
      for (const line of formatLostWork(lost && { ...lost, replicas: 0 }))
        noteOnce(`${lost?.checkpointCode}`, line)
      if (failure === undefined) continue
      noteOnce(failure.code, `A task failed at a volunteer: ${formatTaskFailure(failure, awaited.context)}`)
    }
    const first = running.find(({ held }) => !held)
    const notices = await waits.poll(campaigns, elapsed)
    signal.throwIfAborted()
    for (const { key, phrase } of notices) {
      const steps =
        first && key.startsWith('waits/')
          ? `\nStill waiting. Ctrl-C leaves the job running${formatNextSteps(first.id, awaited.again)}`
          : ''
      noteOnce(key, withFlags(phrase) + steps)
      if (steps && awaited.isProven) noteOnce('proofs', PROOF_NEEDS)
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

export const STALL_LABELS: Readonly<Record<StallCauseView, string>> = {
  'disk-full': 'disk full',
  'disk-error': 'disk error',
  'storage-limit': 'storage limit',
  held: 'held',
  'no-volunteers': 'no volunteers',
  'few-volunteers': 'too few volunteers',
  'volunteers-paused': 'volunteers paused',
}

export function formatLostBlocks(id: string): string {
  return `Data of ${shortId(id)} was damaged on the agent's disk. The command that submitted it sends it again, while it waits or when you repeat it.`
}

export function formatUnsentTasks({ id, labels: { unsent = 0 } }: QueuedJob): string {
  return `${shortId(id)} lacks ${formatCount(unsent, 'task')}. If its command has ended, repeat it to send the rest.`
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
    const takenOver = sum((c) => (c.state === 'running' ? 0 : c.tasks - c.outcomes.tasks))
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
    const failed = sum((c) => c.outcomes.failed)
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
        ? `waiting: ${cause === 'no-volunteers' && ready > 0 ? 'no suitable volunteer' : STALL_LABELS[cause]}`
        : stranded === 0 && formatTimeLeft(done, tasks - before, lastDoneAt, elapsed),
    ]
    return [parts.filter(Boolean).join(', '), ...transfers.map(formatTransfer)].join('; ')
  }
}
