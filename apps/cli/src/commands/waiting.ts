import { setTimeout as pause } from 'node:timers/promises'
import type { CampaignSummaryView, ControlClient, VolunteersView } from '@askee/client'
import type { CampaignOverview } from '@askee/compute'
import { count } from '../terminal/count.ts'
import { agentOptionsOf } from '../terminal/hints.ts'
import { isFancy, printable, printNote } from '../terminal/output.ts'
import { timeLeft } from '../terminal/time-left.ts'

/** When the person is told what is missing, first and again: nobody should look at a silent terminal and guess. */
const TELL_AFTER_MS = [3_000, 10_000, 25_000, 60_000, 300_000]
const REDRAW_MS = 1_000

/** What a person who waits must know of a campaign. */
export interface Awaited {
  readonly id: string
  readonly purpose: string
  readonly tasks: number
  readonly f: number
  readonly engines: CampaignOverview['engines']
  readonly assurance: CampaignOverview['assurance']
  /** Whether volunteers prove that they know the answers; left out where that is not known. */
  readonly isProven?: boolean
  /** How to come back to it after Ctrl-C; default: `askee results`. */
  readonly again?: string
}

/** Tells how a campaign goes, and what is missing, until `wait` resolves. */
export async function waitTelling<T>(
  client: ControlClient,
  awaited: Awaited,
  wait: () => Promise<T>,
): Promise<T> {
  const { id } = awaited
  const over = new AbortController()
  const fancy = isFancy(process.stderr)
  if (fancy) void showProgress(client, awaited, over.signal).catch(() => undefined)
  let told = ''
  const tell = async (): Promise<void> => {
    const campaign = (await client.campaigns()).find((one) => one.id === id)
    if (campaign === undefined || campaign.state !== 'running' || campaign.accepted > 0) return
    const text = missingVolunteers(awaited, campaign.volunteers) ?? refusals(campaign)
    if (text === null || text === told || over.signal.aborted) return
    told = text
    const short = id.slice(0, 12)
    const agent = agentOptionsOf(process.argv)
    const options = agentOptionsOf(process.argv, ['--data', '--control', '--output-dir'])
    const again = awaited.again ?? `: askee results ${short}${options}`
    printNote(`${fancy ? '\r\x1b[K' : ''}${text}`)
    printNote(
      `Still waiting. Ctrl-C leaves the campaign running${again}; to end it: askee campaigns cancel ${short}${agent}`,
    )
  }
  const timers = TELL_AFTER_MS.map((after) => setTimeout(() => void tell().catch(() => undefined), after))
  try {
    return await wait()
  } finally {
    for (const timer of timers) clearTimeout(timer)
    over.abort()
    if (fancy) process.stderr.write('\r\x1b[K')
  }
}

/** One line that is drawn anew every second: how far the campaign is, and how long the rest takes if it goes on so. */
async function showProgress(
  client: ControlClient,
  { id, tasks }: Awaited,
  signal: AbortSignal,
): Promise<void> {
  const begun = performance.now()
  let early: number | undefined
  let done = 0
  let spent = 0
  while (!signal.aborted) {
    const campaign = (await client.campaigns()).find((one) => one.id === id)
    if (campaign === undefined || signal.aborted) return
    const decided = campaign.accepted + campaign.undecided
    // Most provisional results need no more work, only the checks of later ones.
    const found = decided + campaign.provisional
    // Of an earlier command: how long they took is not known.
    early ??= found
    const now = performance.now() - begun
    if (found - early > done) spent = now
    done = found - early
    const left = timeLeft(done, tasks - early, spent, now)
    const parts = [
      count(campaign.volunteers.ready, 'volunteer'),
      `${decided} of ${count(tasks, 'task')} decided`,
      ...(campaign.provisional === 0 ? [] : [`${campaign.provisional} provisional`]),
      ...(campaign.refused === 0 ? [] : [`${count(campaign.refused, 'answer')} not right`]),
      ...(left === '' ? [] : [left]),
    ]
    process.stderr.write(`\r${parts.join(', ')} \x1b[K`)
    await pause(REDRAW_MS, undefined, { signal })
  }
}

/** That the checker has found nothing right so far, or null. */
function refusals({ refused }: Pick<CampaignSummaryView, 'refused'>): string | null {
  if (refused === 0) return null
  return `The checker has rejected ${count(refused, 'answer')} and accepted none. No new task starts until it accepts one. Is the checker correct?`
}

/** Those who offered themselves and cannot be asked. */
const UNABLE = [
  ['gone', 'gone'],
  ['ending', 'whose consent ends before --wall-seconds could pass'],
  ['cramped', 'whose consent allows too little disk for it'],
  ['disreputable', 'below --min-reputation'],
  ['unattested', 'that --attested leaves out (their Askee is older than yours, or does not sandbox tasks)'],
  ['accused', 'proven wrong'],
] as const

/** Who is there for a campaign, and who offered themselves and cannot be asked: `1 volunteer so far (v8 1), 2 gone`. */
export function volunteersText({ ready, engines, ...others }: VolunteersView): string {
  const names = Object.entries(engines).map(([engine, n]) => `${engine} ${n}`)
  const here = `${count(ready, 'volunteer')} so far${names.length === 0 ? '' : ` (${names.join(', ')})`}`
  const unable = UNABLE.flatMap(([why, text]) => (others[why] === 0 ? [] : [`${others[why]} ${text}`]))
  return [here, ...unable].join(', ')
}

/** What a campaign still lacks to be decided, in words, or null when it lacks nothing. */
export function missingVolunteers(
  {
    f,
    engines,
    assurance,
    purpose,
    isProven,
  }: Pick<Awaited, 'f' | 'engines' | 'assurance' | 'purpose' | 'isProven'>,
  volunteers: VolunteersView,
): string | null {
  const { ready, engines: byEngine } = volunteers
  const replicas = { strict: 2 * f + 1, adaptive: f + 1, checked: 1 }[assurance]
  const full = Math.max(replicas, engines === 'diverse' ? 2 : 1)
  const lacksEngine = engines === 'diverse' && Object.keys(byEngine).length < 2
  if (ready >= full && !lacksEngine) return null
  const known = Object.keys(byEngine)[0]
  const proofs = isProven
    ? ' To prove answers, a node also needs o1js and a consent of 1,024 MiB a task (docs/checkers.md#proofs); its log says what it lacks.'
    : ''
  const vote = f === 0 || assurance === 'checked' ? '' : ` (f = ${f}: ${f + 1} equal results decide)`
  const other =
    known === undefined ? ' with two different engines' : `, one of them with an engine other than ${known}`
  const hint =
    ready > 0 || UNABLE.some(([why]) => volunteers[why] > 0)
      ? 'Tasks wait for volunteers until the deadline.'
      : `A node volunteers once its owner has granted this node a consent that covers the work and names its purpose literally: "${printable(purpose)}". The consent may still be too narrow in its kinds of work, memory, task duration, storage or network. Only the owner can check that: askee consent show.${proofs}`
  return `${volunteersText(volunteers)}; it needs ${Math.max(full, lacksEngine ? ready + 1 : 0)}${vote}${lacksEngine ? other : ''}. ${hint}`
}
