/** The notices that a client in another language shows while a campaign runs. The client shows each key's notice once. */
import type { CampaignSummaryView, RunNotice, RunReportView } from '@askee/client'
import type { Milliseconds } from '@askee/core'
import { escapeTerminalText, formatCount, formatDuration } from '@askee/core/text'
import { formatLostWork } from '../campaign/advice.ts'
import { reportVolunteerWarnings } from '../campaign/volunteer-warnings.ts'
import { listWaitNotices } from '../campaign/wait-notices.ts'
import type { JobHost } from '../host.ts'

/**
 * @param campaign undefined if it has ended
 * @param last the number of results in the client's last report, and how long ago that number rose
 */
export async function reportToWaitingUser(
  host: JobHost,
  campaign: CampaignSummaryView | undefined,
  last: { readonly answers: number; readonly idleMs: Milliseconds },
): Promise<RunReportView> {
  const projectNotices = await listProjectNotices(host)
  if (campaign === undefined)
    return { notices: [], projectNotices, answers: last.answers, isComputing: false, lostBlocks: [] }
  const { id, job, held, lost, failure, lostBlocks = [] } = campaign
  const answers = campaign.accepted + campaign.provisional
  const waits = await listWaitNotices(host, campaign, answers > last.answers ? 0 : last.idleMs)
  const name = (job?.id ?? id).slice(0, 12)
  const hold = held ? [`Job ${name} is held. To continue: release(), or askee jobs release ${name}`] : []
  const isStalled = held || waits.some(({ key }) => key.startsWith('waits/') || key.startsWith('storage/'))
  return {
    notices: [...waits, ...[...formatLostWork(lost), ...hold].map(toNotice)],
    projectNotices,
    ...(!isStalled && { progress: describeProgress(campaign) }),
    ...(failure && { failure: { ...failure, message: escapeTerminalText(failure.message) } }),
    answers,
    isComputing: campaign.progress !== undefined && !held,
    lostBlocks,
  }
}

/** Lists the open alarms, the expiries, and other projects' warnings about this project's volunteers. */
async function listProjectNotices(host: JobHost): Promise<RunNotice[]> {
  const notices: RunNotice[] = []
  const reporting = reportVolunteerWarnings(host, (event) => {
    if (event.type === 'warning') notices.push(toNotice(event.message))
  })
  await reporting[Symbol.asyncDispose]()
  return notices
}

function describeProgress(campaign: CampaignSummaryView): string {
  const { tasks, accepted, undecided, answered = 0, outcomes, progress } = campaign
  const longest = Math.floor((progress?.cpuTimeMs ?? 0) / 1000) * 1000
  const parts = [
    `${accepted + undecided} of ${formatCount(tasks, 'task')} decided`,
    answered > 0 && `${answered} answered and waiting for another vote`,
    outcomes.failed > 0 && `${outcomes.failed} failed`,
    longest > 0 && `longest task at ${formatDuration(longest)} of CPU time`,
  ]
  return parts.filter(Boolean).join(', ')
}

function toNotice(text: string): RunNotice {
  return { key: text, phrase: [text] }
}
