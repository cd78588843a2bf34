import type { CampaignId, NodeId } from '@askee/core'
import { expect, it, onTestFinished } from 'vitest'
import type { SettledTask } from '../../../worker/src/api.ts'
import type { CampaignSpec, LastVote } from '../../src/api.ts'
import type { CoordinatorState } from '../../src/coordinator/state/state.ts'
import { LastVotes } from '../../src/history/last-votes.ts'
import { Cluster, createCampaignSpec, expectFinished } from './support/cluster.ts'
import { createCheatingTask, createFunctionExecutor, honestTask } from './support/function-executor.ts'

/** Runs a campaign, and collects what the requester would have disclosed to its volunteers at each event. */
async function run(count: number, spec: Partial<CampaignSpec>, { volunteers = 4, hasLiar = false } = {}) {
  const cluster = new Cluster()
  onTestFinished(() => cluster.stop())
  const requester = await cluster.requester('journal', { checkExecutor: createFunctionExecutor(honestTask) })
  const all = [...(await cluster.volunteers(volunteers))]
  if (hasLiar) all.push(await cluster.volunteer(createCheatingTask(1)))
  const { history } = requester
  const during = new Set<LastVote['others'] | undefined>()
  requester.onEvent(() => {
    for (const { id } of all) if (history.countVerdicts(id) !== null) during.add(history.lastVote(id)?.others)
  })
  const settled = all.map(({ worker }) => {
    const tasks: SettledTask[] = []
    worker.onSettled((task) => tasks.push(task))
    return tasks
  })
  const id = await requester.submit(createCampaignSpec(count, { referee: true, ...spec }))
  await expectFinished(requester, id)
  await cluster.eventually(() => all.flatMap(({ worker }) => worker.status().leases)).toEqual([])
  expect(all.map(({ id }) => history.countVerdicts(id))).toEqual(all.map(() => null))
  const after = all.map(({ id }) => history.lastVote(id))
  return { during: [...during], after, settled, report: requester.report(id) }
}

it('DSK-10 a vote does not show whether its task was audited', async () => {
  const { during, after, report } = await run(100, { f: 1, assurance: 'audited' })
  expect(report.confidence?.audited).toBeGreaterThan(0)
  expect([...during, ...after.map((vote) => vote?.others)]).toEqual([1, 1, 1, 1, 1])
})

it('DSK-10 a vote in an adaptive job does not show whether its task was computed alone', async () => {
  const { during, after, report } = await run(120, { f: 1, assurance: 'adaptive', provisional: 1000 })
  expect(report.tasks.map(({ replicas }) => replicas)).toEqual(expect.arrayContaining([1, 2]))
  expect([...during, ...after.map((vote) => vote?.others)]).toEqual([null, null, null, null, null])
})

it('DSK-10 the number of equal answers is disclosed only when the campaign has ended', async () => {
  const { during, after } = await run(6, { f: 2, assurance: 'audited' }, { volunteers: 3 })
  expect(during).toEqual([1])
  expect(after.map((vote) => vote?.others)).toEqual([2, 2, 2])
})

it('DSK-10 a worker and its requester agree on the last verdict', async () => {
  const { after, settled } = await run(1, { f: 1, assurance: 'strict' }, { volunteers: 2, hasLiar: true })
  const verdicts = ['accepted', 'accepted', 'rejected'].map((verdict) => ({ task: 0, verdict }))
  expect(after).toMatchObject(verdicts)
  expect(settled.flat()).toMatchObject(verdicts)
  expect(after[2]?.others).toBeNull()
})

it.each([
  ['an audited task', { agreed: { v8: 3 }, reference: {} }, false, 1],
  ['a probe', { agreed: {}, reference: {} }, false, 1],
  ['a corrected task', { review: { isCorrected: true } }, false, null],
  ['a compared task of an own machine', {}, true, null],
])('DSK-10 the count after a campaign hides %s', (_, fields, isOwn, others) => {
  const task = { status: 'accepted', agreed: { v8: 2 }, review: {}, ...fields }
  const state = {
    plan: { expectedReplicas: 2 },
    nodes: { a: { isOwn } },
    tasks: [task],
  } as unknown as CoordinatorState
  const [votes, campaign, node] = [new LastVotes(), 'c' as CampaignId, 'a' as NodeId]
  votes.add(state, node, { campaign, task: 0, verdict: 'accepted' })
  votes.end(campaign, state)
  expect(votes.get(node)?.others).toBe(others)
})
