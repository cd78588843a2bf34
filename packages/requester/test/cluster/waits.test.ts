import type { AskeeError, CampaignId, Mesh } from '@askee/core'
import { afterEach, beforeEach, expect, it } from 'vitest'
import type { Requester } from '../../src/index.ts'
import { Cluster, createCampaignSpec } from './support/cluster.ts'
import { createFunctionExecutor, honestTask, neverEndingTask } from './support/function-executor.ts'

let cluster: Cluster
beforeEach(() => {
  cluster = new Cluster()
})
afterEach(() => cluster.stop())

function reasonsOf(requester: Requester, ...query: Parameters<Requester['waits']>): string[] {
  const { tasks, machines } = requester.waits(...query)
  return [tasks, machines].map((groups) => groups.map(({ count, reason }) => `${count} ${reason}`).join(', '))
}

function submit(
  requester: Requester,
  ...options: Parameters<typeof createCampaignSpec>
): Promise<CampaignId> {
  const spec = createCampaignSpec(...options)
  return requester.submit({ ...spec, resources: { ...spec.resources, wallTime: 60_000 } })
}

it('CMP-22 distinguishes slots used by another job from those of the same job', async () => {
  const requester = await cluster.requester()
  await cluster.volunteer(neverEndingTask, { init: { slots: 1 } })
  const first = await submit(requester, 1, { f: 0 })
  await cluster.eventually(() => reasonsOf(requester, first)).toEqual(['1 computing', '1 computing'])
  const other = await submit(requester, 5, { f: 0 })
  await cluster.eventually(() => reasonsOf(requester, other)).toEqual(['5 other-jobs', '1 other-jobs'])
  const part = await submit(requester, 4, { f: 0, job: { id: first } })
  await cluster.eventually(() => reasonsOf(requester, part)).toEqual(['4 cpu, 1 computing', '1 computing'])
  await requester.cancel(other, 'test')
  expect(requester.waits(other)).toEqual({ tasks: [], machines: [] })
})

it('CMP-22 explains machines that the coordinator has never seen', async () => {
  const requester = await cluster.requester()
  const { id: node } = await cluster.volunteer(honestTask, { init: { memoryBytes: 1 } })
  const id = await submit(requester, 5, { f: 0 })
  await cluster
    .eventually(() => reasonsOf(requester, id, new Map([[node, null]])))
    .toEqual(['5 no-machine', '1 no-offer'])
  expect(reasonsOf(requester, id, new Map([[node, 1]]))[1]).toBe('1 consent-ended')
  requester.admission.change(node, { decision: 'blocked' })
  expect(reasonsOf(requester, id)[1]).toBe('1 excluded')
  expect(requester.waits(id).tasks[0]?.examples.map(({ index }) => index)).toEqual([0, 1, 2])
})

it('CMP-22 a machine that has reconnected is not offline, although it makes no offer', async () => {
  const requester = await cluster.requester()
  const { id: node, worker, mesh } = await cluster.volunteer()
  const id = await submit(requester, 1, { f: 1 })
  await cluster.eventually(() => reasonsOf(requester, id)[0]).toBe('1 another-machine')
  cluster.network.partition([node])
  await cluster.eventually(() => reasonsOf(requester, id)[1]).toBe('1 offline')
  await worker.stop()
  cluster.network.heal()
  await cluster.eventually(() => mesh.isConnected(requester.mesh.self)).toBe(true)
  expect(reasonsOf(requester, id)[1]).toBe('1 no-offer')
})

it('CMP-22 no machine is about to get a task while the requester’s disk is full', async () => {
  const requester = await cluster.requester('journal')
  const { id: node } = await cluster.volunteer(() => Promise.reject(new Error('a fault')))
  const id = await submit(requester, 2, { f: 0 })
  await cluster.eventually(() => reasonsOf(requester, id)[1]).toBe('1 backing-off')
  cluster.disk.isFull = true
  await cluster.eventually(() => reasonsOf(requester, id), 120_000).toEqual(['2 storage', ''])
  cluster.network.partition([node])
  await cluster.eventually(() => reasonsOf(requester, id)[1]).toBe('1 offline')
  cluster.disk.isFull = false
})

it('CMP-22 a finished task is not computing while the requester’s disk is full', async () => {
  const requester = await cluster.requester('journal')
  const done = Promise.withResolvers<void>()
  await cluster.volunteer((...task) => done.promise.then(() => honestTask(...task)))
  const id = await submit(requester, 1, { f: 0 })
  await cluster.eventually(() => reasonsOf(requester, id)).toEqual(['1 computing', '1 computing'])
  cluster.disk.isFull = true
  done.resolve()
  await cluster.eventually(() => reasonsOf(requester, id)).toEqual(['1 storage', ''])
  expect([...requester.volunteerActivities()]).toEqual([])
  cluster.disk.isFull = false
})

it.for(['offer', 'campaigns'])(
  'CMP-22 a new volunteer learns that the requester’s disk is full: %s',
  async (request) => {
    const requester = await cluster.requester('journal')
    const id = await submit(requester, 1, { f: 0 })
    const codes = new Set<unknown>()
    const wrapMesh = (mesh: Mesh): Mesh => {
      // The application of a known volunteer stores its name.
      requester.admission.change(mesh.self, { decision: 'approved' })
      cluster.disk.isFull = true
      const send = mesh.request.bind(mesh)
      mesh.request = (peer, protocol, ...rest) =>
        send(peer, protocol, ...rest).catch((error: AskeeError) => {
          if (protocol.includes(request)) codes.add((error.details as { code?: string }).code)
          throw error
        })
      return mesh
    }
    await cluster.volunteer(honestTask, {
      wrapMesh,
      asksForCampaigns: request === 'campaigns',
      credentials: () => ({ name: 'Ada' }),
    })
    await cluster.eventually(() => [...codes]).toEqual(['compute/journal'])
    expect(requester.waits(id).problems).toBeUndefined()
    cluster.disk.isFull = false
  },
)

it('CMP-22 an answered task waits for a referee that other jobs occupy', async () => {
  const requester = await cluster.requester(':memory:', {
    checkExecutor: createFunctionExecutor(neverEndingTask),
  })
  await cluster.volunteer()
  await cluster.volunteer((request) => honestTask({ ...request, input: Uint8Array.of(9, 9, 9) }))
  const ids: CampaignId[] = []
  for (let i = 0; i < 3; i++)
    ids.push(await submit(requester, 1, { f: 1, assurance: 'audited', referee: true }))
  await cluster
    .eventually(() => new Set(ids.map((id) => reasonsOf(requester, id)[0])))
    .toEqual(new Set(['1 referee', '1 referee-busy']))
  expect(requester.task(ids[0] as CampaignId, 0)).toMatchObject({ state: 'running', answered: true })
})
