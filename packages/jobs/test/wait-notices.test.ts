import type { CampaignSummaryView, JobWaitsView } from '@askee/client'
import { expect, it } from 'vitest'
import { formatTaskFailure } from '../src/campaign/advice.ts'
import { listWaitNotices, WaitReporter } from '../src/campaign/wait-notices.ts'
import { withFlags } from '../src/phrase.ts'

type Reason = JobWaitsView['tasks'][number]['reason']
type Client = Parameters<typeof listWaitNotices>[0]

function createClient(reasons: readonly Reason[], more: Partial<JobWaitsView> = {}): Client {
  const tasks = reasons.map((reason) => ({ reason, count: 1, examples: [], rules: [] }))
  return {
    jobWaits: async () => ({ tasks, machines: [], ...more }),
    volunteers: async () => ({ volunteers: [] }),
    admission: async () => ({ mode: 'anyone' }),
  } as unknown as Client
}

function createCampaign(fields: Partial<CampaignSummaryView> = {}): CampaignSummaryView {
  const base = { id: 'job', state: 'running', purpose: 'folding', accepted: 0, provisional: 0 }
  return { ...base, volunteers: { ready: 1 }, ...fields } as CampaignSummaryView
}

async function textOf(client: Client, fields: Partial<CampaignSummaryView>, idle = 3000): Promise<string> {
  const notices = await listWaitNotices(client, createCampaign(fields), idle)
  return notices.map(({ phrase }) => withFlags(phrase)).join('\n')
}

it.for([
  [['other-work'], 3, false],
  [['referee-queue', 'referee'], 10, false],
  [['referee-queue', 'referee'], 60, true],
  [['referee'], 60, false],
  [['paused', 'referee-queue'], 3, true],
  [['paused'], 0, false],
  [['paused', 'computing'], 60, false],
] as const)('CMP-22 waiting for %j for %i s counts as a stall: %s', async ([reasons, seconds, expected]) => {
  expect((await textOf(createClient(reasons), {}, seconds * 1000)) !== '').toBe(expected)
})

it.for([
  ['anyone', /invite create --purpose folding$/m],
  ['invited', /invite create --private --purpose folding$/m],
  ['approved', /askee volunteers approve VOLUNTEER$/m],
  ['fleet', /your fleet.*askee volunteers approve VOLUNTEER$/m],
] as const)('CLI-1 suggests how to get volunteers that the mode %s admits', async ([admission, advice]) => {
  expect(await textOf(createClient(['no-machine']), { admission, stalled: 'no-volunteers' })).toMatch(advice)
})

it('GOV-10 a stalled job names the cause at its machines first, and their names stay text', async () => {
  const problems = [{ code: 'blocks/disk-full', count: 1, examples: [{ node: 'anna', name: '\u001b[2J' }] }]
  expect((await textOf(createClient(['retry'], { problems }), {})).split('\n')[1]).toBe(
    '  1 computer with too little free disk space (\\u{1b}[2J anna)',
  )
})

it.for([
  [1, false],
  [2, true],
] as const)(
  'GOV-10 with one named limit and %i small consents, the general line appears: %s',
  async ([count, expected]) => {
    const problems = [{ code: 'consent/storage-never', count: 1, examples: [] }]
    const machines = [
      { reason: 'consent-too-small', count, examples: [], rules: [] },
    ] as JobWaitsView['machines']
    const text = await textOf(createClient(['no-machine'], { problems, machines }), {})
    expect(text).toContain('a consent that allows too little disk space')
    expect(text.includes('allowing less memory, time or disk space')).toBe(expected)
  },
)

it('GOV-10 an unknown code is shown as it is, once, even while the job advances', async () => {
  const reporter = new WaitReporter(createClient(['computing']))
  const poll = (code: string) => reporter.poll([createCampaign({ problems: [{ code, count: 2 }] })], 0)
  expect((await poll('gpu/melted')).map(({ phrase }) => withFlags(phrase))).toEqual([
    'job has 2 computers with the error gpu/melted. The volunteer sees its message with: askee why',
  ])
  expect(await poll('gpu/frozen')).toEqual([])
})

it('GOV-10 a sandbox that does not start is not blamed on the program', () => {
  const advice = formatTaskFailure({ cause: 'engine', code: 'fault/start', message: 'failed', volunteers: 1 })
  expect(advice).toContain('restart Askee')
  expect(advice).not.toContain('--local')
})
