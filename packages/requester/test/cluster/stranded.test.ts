import { AskeeError } from '@askee/core'
import { expect, it, onTestFinished } from 'vitest'
import { Cluster, createCampaignSpec, expectFinished } from './support/cluster.ts'
import { createFunctionExecutor, honestTask } from './support/function-executor.ts'

it('NET-8 a campaign reports a task at which its only volunteer has used up its attempts', async () => {
  const cluster = new Cluster()
  onTestFinished(() => cluster.stop())
  const requester = await cluster.requester(':memory:')
  const execute = () => Promise.reject(new AskeeError('mesh/timeout', 'the line is too slow'))
  await cluster.volunteer(honestTask, { executor: { ...createFunctionExecutor(honestTask), execute } })
  const id = await requester.submit(createCampaignSpec(1, { f: 0, deadline: 3_600_000 }))
  const summary = () => requester.list()[0]
  while (summary()?.state === 'running' && !summary()?.stranded) await cluster.time.sleep(1000)
  expect(summary()).toMatchObject({
    stranded: 1,
    problems: [{ code: 'mesh/timeout' }],
    volunteers: { ready: 1 },
  })
  await cluster.volunteer()
  await expectFinished(requester, id)
  expect(summary()?.stranded).toBeUndefined()
})

it.for([
  ['few-volunteers', { f: 1 }, 'all'],
  ['few-volunteers', { f: 0, engines: 'diverse' }, 'all'],
  ['no-volunteers', { f: 0, minReputation: 1 }, 'all'],
  ['volunteers-paused', { f: 0 }, 'nothing'],
] as const)('GOV-10 the wait reasons give the stall %s for %j', async ([stalled, spec, work]) => {
  const cluster = new Cluster()
  onTestFinished(() => cluster.stop())
  const requester = await cluster.requester()
  const { worker } = await cluster.volunteer()
  const id = await requester.submit(
    createCampaignSpec(work === 'all' ? 2 : 200, { ...spec, deadline: 3_600_000 }),
  )
  await cluster.time.sleep(2000)
  worker.admit(work)
  await cluster.time.sleep(60_000)
  expect(requester.list()[0]?.stalled).toBe(stalled)
  expect((await requester.overview(id)).stalled).toBe(stalled)
})

it('GOV-10 the requester shows why a volunteer fails, until that volunteer pauses or has computed a task', async () => {
  const cluster = new Cluster()
  onTestFinished(() => cluster.stop())
  const requester = await cluster.requester()
  const executor = createFunctionExecutor(honestTask)
  let isFull = true
  const full = new AskeeError('blocks/full', 'no space in /home/anna', { disk: true })
  const { id: node, worker } = await cluster.volunteer(honestTask, {
    executor: {
      ...executor,
      execute: (request) => (isFull ? Promise.reject(full) : executor.execute(request)),
    },
  })
  const id = await requester.submit(createCampaignSpec(1, { f: 1, deadline: 3_600_000 }))
  const problem = { code: 'blocks/disk-full', count: 1 }
  await cluster.eventually(() => requester.list()[0]?.problems).toEqual([problem])
  expect(requester.waits(id).problems).toEqual([{ ...problem, examples: [{ node }] }])
  worker.admit('nothing')
  await cluster.eventually(() => requester.waits(id).machines[0]?.reason).toBe('paused')
  expect(requester.waits(id).problems).toBeUndefined()
  isFull = false
  worker.admit('all')
  await cluster.eventually(() => requester.list()[0]?.answered).toBe(1)
  expect(requester.list()[0]?.problems).toBeUndefined()
})

it.for(['is quarantined', 'revokes its consent'])(
  'GOV-10 the requester no longer shows the full disk of a volunteer that %s',
  async (change) => {
    const cluster = new Cluster()
    onTestFinished(() => cluster.stop())
    let isQuarantined = false
    const requester = await cluster.requester(':memory:', { mayWork: () => !isQuarantined })
    const execute = () => Promise.reject(new AskeeError('blocks/full', 'no space', { disk: true }))
    const { mesh, registry, consent } = await cluster.volunteer(honestTask, {
      executor: { ...createFunctionExecutor(honestTask), execute },
    })
    const id = await requester.submit(createCampaignSpec(1, { f: 1, deadline: 3_600_000 }))
    await cluster.eventually(() => requester.waits(id).problems?.[0]?.code).toBe('blocks/disk-full')
    if (change === 'is quarantined') isQuarantined = true
    else {
      registry.revoke(consent, 'a test')
      await cluster.eventually(() => requester.waits(id).machines[0]?.reason, 120_000).toBe('consent-ended')
    }
    expect(mesh.isConnected(requester.mesh.self)).toBe(true)
    expect(requester.waits(id).problems).toBeUndefined()
    expect(requester.list()[0]?.problems).toBeUndefined()
  },
)
