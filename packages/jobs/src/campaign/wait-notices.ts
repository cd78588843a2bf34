/** The notices that every front end shows to a user who waits for a job. All of it follows from the scheduler's wait reasons (GOV-10). */
import {
  type AdmissionModeView,
  type CampaignSummaryView,
  classifyProblem,
  type JobWaitsView,
  type Phrase,
  type StallCauseView,
} from '@askee/client'
import { type Milliseconds, shellQuote } from '@askee/core'
import { escapeTerminalText, formatCount } from '@askee/core/text'
import type { JobHost } from '../host.ts'
import { phrase } from '../phrase.ts'
import { describeProblem } from './problems.ts'
import { describeWaits } from './wait-reasons.ts'

export interface WaitNotice {
  /** Stays the same while the causes do, so that a notice is shown once. It begins with `waits/` if the job does not advance. */
  readonly key: string
  readonly phrase: Phrase
}

type Client = Pick<JobHost, 'status' | 'jobWaits' | 'volunteers' | 'admission'>
type TaskReason = JobWaitsView['tasks'][number]['reason']

/** When a job is first checked for a stall, and the interval from then on. */
const FIRST_CHECK: Milliseconds = 3000
const CHECK_PERIOD: Milliseconds = 7000

/** A job advances by itself while a task waits for one of these. */
const ADVANCING: readonly TaskReason[] = ['computing', 'transfer', 'dispute', 'checker', 'next-step']
/** Tasks of a healthy job also wait for these, for example while a slow computer compiles the program. */
const ROUTINE: readonly TaskReason[] = ['other-work', 'cpu', 'referee', 'referee-queue']
const MAX_ROUTINE_WAIT: Milliseconds = 30_000

const STORAGE_REMEDIES: Readonly<Partial<Record<StallCauseView, string>>> = {
  'disk-full': "the agent's disk is full. Free some space",
  'disk-error': 'the agent cannot write to its disk. Check the disk and your quota',
  'storage-limit': 'the agent has reached its storage limit. Restart it with a larger --storage-gb',
}

/** Follows one job, and returns each of its notices once. */
export class WaitReporter {
  readonly #client: Client
  readonly #agentOptions: string
  readonly #reported = new Set<string>()
  #nextCheck = FIRST_CHECK
  #answers = 0
  #answeredAt: Milliseconds = 0

  constructor(client: Client, agentOptions = '') {
    this.#client = client
    this.#agentOptions = agentOptions
  }

  /** @param elapsed for how long the user has waited */
  async poll(campaigns: readonly CampaignSummaryView[], elapsed: Milliseconds): Promise<WaitNotice[]> {
    const running = campaigns.filter(({ state, held }) => state === 'running' && !held)
    const notices = running.flatMap((campaign) => listObstacleNotices(campaign, this.#agentOptions))
    if (running[0] !== undefined && elapsed >= this.#nextCheck) {
      this.#nextCheck = elapsed + CHECK_PERIOD
      const answers = campaigns.reduce((sum, one) => sum + one.accepted + one.provisional, 0)
      if (answers > this.#answers) this.#answeredAt = elapsed
      this.#answers = answers
      const idle = elapsed - this.#answeredAt
      notices.push(...(await listStallNotices(this.#client, running[0], idle, this.#agentOptions)))
    }
    return notices.filter(({ key }) => !this.#reported.has(key) && this.#reported.add(key))
  }
}

/**
 * All notices of a campaign, for a client that keeps its own time.
 * @param idle for how long no result has arrived
 */
export async function listWaitNotices(
  client: Client,
  campaign: CampaignSummaryView,
  idle: Milliseconds,
): Promise<WaitNotice[]> {
  if (campaign.state !== 'running' || campaign.held) return []
  return [...listObstacleNotices(campaign), ...(await listStallNotices(client, campaign, idle, ''))]
}

/** The notices that follow from a campaign's summary alone. They apply even while other tasks advance. */
export function listObstacleNotices(
  { id, job, stalled, stranded, problems = [], failure }: CampaignSummaryView,
  agentOptions = '',
): WaitNotice[] {
  const name = (job?.id ?? id).slice(0, 12)
  const notices = problems.flatMap(({ code, count }): WaitNotice[] => {
    const cause = classifyProblem(code)
    // A failed task has a notice of its own, and a failed transfer matters only if the job stalls.
    if (code === failure?.code || cause === 'network') return []
    const [text, advice] = describeProblem(code)
    return [
      {
        key: `problem/${cause}`,
        phrase: phrase`${name} has ${formatCount(count, 'computer')} ${text}. ${advice}`,
      },
    ]
  })
  const remedy = stalled && STORAGE_REMEDIES[stalled]
  if (remedy) {
    const text = `Results wait at the volunteers, because ${remedy}, or delete ended jobs: askee jobs delete --older-than 7d${agentOptions}. The job then continues.`
    notices.push({ key: `storage/${stalled}`, phrase: [text] })
  }
  if (stranded && !stalled) {
    const text = `${name} has ${formatCount(stranded, 'task')} that no present volunteer can finish. ${formatWhyHint(name, agentOptions)}`
    notices.push({ key: 'stranded', phrase: [text] })
  }
  return notices
}

export function formatWhyHint(job: string, agentOptions: string): string {
  return `See what it waits for at any time: askee jobs why ${job.slice(0, 12)}${agentOptions}`
}

async function listStallNotices(
  client: Client,
  { id, job, stalled, admission, purpose }: CampaignSummaryView,
  idle: Milliseconds,
  agentOptions: string,
): Promise<WaitNotice[]> {
  if (idle === 0) return []
  const name = (job?.id ?? id).slice(0, 12)
  const waits = await client.jobWaits(id)
  if (!isStalled(waits, idle)) return []
  const hasNoMachine = stalled === 'no-volunteers'
  const advice = [
    hasNoMachine && (await describeAwaitedSite(client)),
    hasNoMachine && adviseOnRecruiting(admission ?? (await client.admission()).mode, purpose, agentOptions),
    formatWhyHint(name, agentOptions),
  ]
  const causes = [...waits.tasks, ...waits.machines].map(({ reason }) => reason)
  const problems = waits.problems?.map(({ code }) => classifyProblem(code)) ?? []
  return [
    {
      key: `waits/${[...causes, ...new Set(problems)]}`,
      phrase: phrase`${name} has:\n${describeWaits(name, waits, { agentOptions })}\n${advice.filter(Boolean).join('\n')}`,
    },
  ]
}

/** Whether no volunteer works on the job, and more holds it up than its last verifications or a short routine wait. */
function isStalled({ tasks }: JobWaitsView, idle: Milliseconds): boolean {
  const reasons = tasks.map(({ reason }) => reason)
  if (idle < MAX_ROUTINE_WAIT && reasons.every((reason) => ROUTINE.includes(reason))) return false
  return (
    reasons.some((reason) => reason !== 'referee') && !reasons.some((reason) => ADVANCING.includes(reason))
  )
}

/** A site's nodes usually start after the job. */
async function describeAwaitedSite(client: Client): Promise<string | undefined> {
  const { volunteers } = await client.volunteers({ limit: 1000 })
  const site = volunteers.find(({ own, siteNodes }) => own && siteNodes !== undefined)
  if (site === undefined) return undefined
  return `No node of the site ${escapeTerminalText(site.label ?? site.node)} has offered to work on this job yet (${site.siteNodes} connected). askee lend starts one.`
}

function adviseOnRecruiting(mode: AdmissionModeView, purpose: string, agentOptions: string): string {
  const terms = `--purpose ${shellQuote(escapeTerminalText(purpose))}${agentOptions}`
  const approve = `askee volunteers approve VOLUNTEER${agentOptions}`
  const invite = `To invite volunteers for this purpose: askee invite create ${terms}`
  return {
    anyone: invite,
    'any-invitation': invite,
    invited: `To invite volunteers who may work on this private job: askee invite create --private ${terms}`,
    approved: `This job admits only computers that you approve. See who has asked: askee volunteers${agentOptions}. Admit one with: ${approve}`,
    fleet: `This job admits only your fleet. Admit another computer with: ${approve}`,
  }[mode]
}
