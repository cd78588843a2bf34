import type { CampaignSummaryView } from '@askee/client'
import { groupJobs, selectJobs } from '@askee/client'
import { Command } from 'commander'
import { expect, it, vi } from 'vitest'
import { formatCampaignTable } from '../src/commands/jobs/campaigns.ts'
import { addJobFilters, matchesFilters } from '../src/commands/jobs/job-selection.ts'
import { printNote } from '../src/terminal/output.ts'
import { encodeProgramOutput } from './mock-agent.ts'
import { createResearcherFixture } from './run-command.ts'

vi.mock('../src/terminal/output.ts', async (original) => ({
  ...(await original<object>()),
  printNote: vi.fn(),
  printToStdout: vi.fn(),
}))

it('CMP-18 fetches results without an invitation, but sends nothing new', async () => {
  const { run, agent, results } = await createResearcherFixture({ a: '1', b: '2' })
  agent.isStalled = true
  await expect(run(['a'], '--invitation', 'aa')).rejects.toThrow('interrupted')
  agent.isStalled = false
  agent.invited = null
  await run(['a'], '--invitation', 'aa')
  await expect(run(['a', 'b'])).rejects.toThrow('invite volunteers first')
  expect([results(), agent.requests.length]).toEqual([{ 'a.out': '1' }, 1])
})

it('CMP-18 sends the unfinished tasks of another agent only with --resend', async () => {
  const { run, agent } = await createResearcherFixture({ a: '1' })
  agent.isStalled = true
  await expect(run(['a'])).rejects.toThrow('interrupted')
  Object.assign(agent, { node: 'second', requests: [], isStalled: false })
  await expect(run(['a'])).rejects.toThrow('another agent (ID first)')
  expect(agent.requests).toEqual([])
  expect((await run(['a'], '--resend')).code).toBe(0)
})

it('CMP-18 --retry-failed adds only the failed and the new tasks to the job', async () => {
  const { run, agent, results } = await createResearcherFixture({ a: '0', b: '9', c: '0' })
  agent.answer = (stdin) => ({ output: encodeProgramOutput('old', Number(stdin)) })
  await run(['a', 'b'])
  agent.answer = () => ({ output: encodeProgramOutput('new') })
  await run(['a', 'b', 'c'], '--retry-failed', '--', 'fixed')
  expect(results()).toEqual({ 'a.out': 'old', 'b.out': 'new', 'c.out': 'new' })
  expect(agent.requests[1]).toMatchObject({ taskNames: ['b', 'c'], job: { id: '0'.repeat(64) } })
})

const campaign = (id: string, fields: Partial<CampaignSummaryView>) =>
  ({
    id,
    state: 'finished',
    cancelled: null,
    submitted: 0,
    tasks: 2,
    outcomes: { tasks: 2, succeeded: 1, failed: 1, outputs: 2 },
    ...fields,
  }) as CampaignSummaryView
const QUEUE = [
  campaign('cccc1', { job: { id: 'aaaa2', name: 'dock' }, state: 'running', stalled: 'disk-full' }),
  campaign('aaaa2', { job: { name: 'dock' } }),
  campaign('aaaa1', { job: { name: 'dock', owner: 'lab' }, ended: new Date(2020, 5, 15).getTime() }),
]

it('CMP-18 the queue has one row for each job, with its failures and the cause of a stall', () => {
  expect(formatCampaignTable(QUEUE)).toMatch(
    /─\naaaa2 +running .* 2 of 4 +2 +disk full .*\naaaa1 +failed .* lab +1 of 2 +1 .*$/,
  )
})

it('CMP-18 a name or any campaign selects a job, and an ambiguous word selects none', () => {
  expect(selectJobs(QUEUE, ['dock', 'cccc'], 'running').map(({ id }) => id)).toEqual(['aaaa2'])
  for (const word of ['dock', 'aaaa']) expect(() => selectJobs(QUEUE, [word], 'none')).toThrow('2 jobs match')
  for (const word of ['ccc', '']) expect(() => selectJobs(QUEUE, [word], 'all')).toThrow('no job')
})

it('CMP-24 a name selects the last run among the jobs of one series, and says so', () => {
  const select = (first: object, second: object) => {
    const series = [
      campaign('bbbb1', { submitted: 2, job: { name: 'dock', series: 'aaaa1', ...second } }),
      campaign('aaaa1', { submitted: 1, job: { name: 'dock', ...first } }),
    ]
    return selectJobs(series, ['dock'], 'none', printNote).map(({ id }) => id)
  }
  expect(select({}, { lastRun: 5 })).toEqual(['bbbb1'])
  expect(printNote).toHaveBeenLastCalledWith(expect.stringMatching(/Using bbbb1.*give an id: aaaa1/))
  expect(select({ lastRun: 6 }, { lastRun: 5 })).toEqual(['aaaa1'])
  expect(select({}, {})).toEqual(['aaaa1'])
  expect(() => select({}, { series: 'cccc1' })).toThrow('2 jobs match')
})

it('CMP-24 a name does not select the last run for a command that deletes, cancels or publishes', () => {
  const series = [
    campaign('bbbb1', { state: 'running', job: { name: 'dock', series: 'aaaa1', lastRun: 5 } }),
    campaign('aaaa1', { state: 'running', job: { name: 'dock' } }),
  ]
  for (const namesakes of ['none', 'running'] as const)
    expect(() => selectJobs(series, ['dock'], namesakes)).toThrow('2 jobs match')
})

it('OPS-4 the age of a job counts from its end, and a mistyped age selects nothing', () => {
  const select = (age: string): string[] => {
    const command = addJobFilters(new Command())
      .exitOverride()
      .configureOutput({ writeErr: () => {} })
    const filters = command.parse(['--older-than', age], { from: 'user' }).opts()
    return groupJobs(QUEUE).flatMap((job) => (matchesFilters(job, filters) ? job.id : []))
  }
  expect(['2020-06-14', '2020-06-16', '30d'].map(select)).toEqual([[], ['aaaa1'], ['aaaa1']])
  for (const age of ['30', '', '2020', '2020-02-31', '4w'])
    expect(() => select(age)).toThrow('expected a date')
})
