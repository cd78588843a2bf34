import { invitationKeyOf, proveInvitation } from '@askee/compute-protocol/admission'
import type { NodeId } from '@askee/core'
import { HOUR, MINUTE } from '@askee/core/units'
import { createIdentity } from '@askee/keys'
import { i32, ModuleBuilder } from '@askee/wasm/testing'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import type { WorkerInit } from '../../../worker/src/init.ts'
import type { AdmissionRegistry } from '../../src/admission/registry.ts'
import { Cluster, createCampaignSpec, expectFinished, PLAIN_APPLICATION } from './support/cluster.ts'
import { createFunctionExecutor, honestTask, neverEndingTask } from './support/function-executor.ts'
import { SteppingExecutor } from './support/stepping-executor.ts'

const SECRET = 'SITEEFGHIJKLMNOPQRSTUVWXYZ'

let cluster: Cluster
beforeEach(() => {
  cluster = new Cluster()
})
afterEach(() => cluster.stop())

async function startProject(isOwn = false, journal?: string) {
  const requester = await cluster.requester(journal, { checkExecutor: createFunctionExecutor(honestTask) })
  const site = createIdentity(cluster.random).id
  const until = cluster.time.now() + HOUR
  const invitation = { id: 'campus', secret: SECRET, until, maxMachines: null, isOwn }
  requester.admission.addInvitation({ ...invitation, site: { id: site, label: 'campus' } })
  return { requester, admission: requester.admission, site }
}

async function startNode(task = honestTask, init: WorkerInit = {}, executor?: SteppingExecutor) {
  const credentials = () => ({ secrets: [SECRET] })
  const options = { asksForCampaigns: true, credentials, init: { queue: 2, share: 1, ...init } }
  const node = await cluster.volunteer(task, { ...options, ...(executor && { executor }) })
  await cluster.eventually(() => node.worker.admissionOf(cluster.requesterIdentity.id)).toBeDefined()
  const stop = () => node.worker.stop().then(() => node.mesh.stop())
  return { ...node, stop }
}

describe('the nodes of a site', () => {
  it.each(['audited', 'strict', 'adaptive'] as const)(
    'OPS-5 have one vote together (%s)',
    async (assurance) => {
      const { requester } = await startProject()
      const nodes = [await startNode(), await startNode(), await startNode()]
      const id = await requester.submit(createCampaignSpec(1, { f: 1, assurance, deadline: HOUR }))
      await cluster.time.sleep(2 * MINUTE)
      expect(requester.list()[0]?.accepted).toBe(0)
      await cluster.volunteers(2)
      await expectFinished(requester, id)
      expect(nodes.reduce((sum, { worker }) => sum + worker.status().completed, 0)).toBe(1)
    },
  )

  it('OPS-5 pass a task on however often they are evicted', async () => {
    const { requester } = await startProject(true)
    const id = await requester.submit(createCampaignSpec(1, { f: 1, assurance: 'audited', deadline: HOUR }))
    for (let evictions = 0; evictions < 20; evictions++) {
      const node = await startNode(neverEndingTask)
      await cluster.eventually(() => node.worker.status().leases[0]?.state, 30_000).toBe('running')
      await node.stop()
    }
    await startNode()
    await cluster.eventually(() => requester.list()[0]?.accepted, 30_000).toBe(1)
    await expectFinished(requester, id)
  })

  it('OPS-5 continue from the checkpoint that an evicted node hands over', async () => {
    const { requester } = await startProject(true)
    const [first, second] = [new SteppingExecutor(5, { allowed: 3 }), new SteppingExecutor(5)]
    const evicted = await startNode(honestTask, {}, first)
    await requester.submit(createCampaignSpec(1, { f: 1, assurance: 'audited', deadline: HOUR }))
    await cluster.eventually(() => first.step).toBe(3)
    await evicted.stop()
    await startNode(honestTask, {}, second)
    await cluster.eventually(() => second.starts[0], 30_000).toBe(3)
  })

  it('OPS-5 share the decisions about any of them, also with later nodes and after a restart', async () => {
    const { requester, admission } = await startProject(true, 'journal')
    const [first, second] = [await startNode(), await startNode()]
    expect(admission.isOwn(second.id)).toBe(true)
    admission.change(first.id, { decision: 'blocked' })
    await cluster.eventually(() => second.worker.admissionOf(cluster.requesterIdentity.id)).toBe('blocked')
    await requester.stop()
    await requester.start()
    const later = await startNode()
    expect([admission.statusOf(later.id), admission.isOwn(second.id)]).toEqual(['blocked', false])
  })

  it('OPS-5 are refused once their invitation is withdrawn, also by an open project', async () => {
    const { admission } = await startProject()
    admission.withdrawInvitation('campus')
    const { id } = await startNode()
    expect([admission.policy().mode, admission.statusOf(id)]).toEqual([null, 'invitation-ended'])
  })

  it('OPS-5 leave one record and take one place when a thousand have come and gone', async () => {
    const { admission, site } = await startProject()
    for (let i = 0; i < 1000; i++) {
      const node = `node-${i}` as NodeId
      const proof = proveInvitation(SECRET, cluster.requesterIdentity.id, node)
      const invitations = [{ key: invitationKeyOf(SECRET), proof }]
      ;(admission as AdmissionRegistry).apply(node, { ...PLAIN_APPLICATION, invitations })
    }
    expect(admission.members().filter((member) => member.site === site)).toHaveLength(1001)
    expect(admission.invitations()).toMatchObject([{ machines: 1 }])
    await cluster.time.sleep(10 * MINUTE)
    expect(admission.members()).toMatchObject([{ node: site }])
  })

  it.each([
    ['n07.hpc.example', 'n07.hpc.example'],
    ['n07 is fine.\u001b[2J', undefined],
  ])('CMP-22 have a host only if their name is a plain one (%j)', async (name, host) => {
    const { admission } = await startProject()
    const node = 'node' as NodeId
    const invitations = [
      { key: invitationKeyOf(SECRET), proof: proveInvitation(SECRET, cluster.requesterIdentity.id, node) },
    ]
    ;(admission as AdmissionRegistry).apply(node, { ...PLAIN_APPLICATION, name, invitations })
    expect(admission.members().find((member) => member.node === node)).toMatchObject({ name, host })
  })

  it('OPS-5 take one place, and leave no record once they and their campaigns are gone', async () => {
    const { requester, admission, site } = await startProject(true, 'journal')
    const deleted: NodeId[] = []
    admission.onSiteNodeDeleted((node) => deleted.push(node))
    const [idle, busy, staying] = [
      await startNode(),
      await startNode(neverEndingTask),
      await startNode(neverEndingTask),
    ]
    await idle.stop()
    const id = await requester.submit(createCampaignSpec(4, { f: 0, deadline: HOUR }))
    await cluster.eventually(() => busy.worker.status().leases.length).toBeGreaterThan(0)
    await busy.stop()
    await cluster.time.sleep(10 * MINUTE)
    expect(deleted).toEqual([idle.id])
    await requester.cancel(id, 'test')
    await cluster.time.sleep(10 * MINUTE)
    await requester.stop()
    await requester.start()
    expect(
      admission
        .members()
        .map(({ node }) => node)
        .sort(),
    ).toEqual([site, staying.id].sort())
    expect(admission.invitations()).toMatchObject([{ machines: 1 }])
  })
})

it('OPS-5 a node refuses only a task that it can neither finish nor save', async () => {
  const { requester } = await startProject(true)
  const endsAt = cluster.time.now() + 10 * MINUTE
  await startNode(honestTask, { endsAt })
  const outcomeOf = async (copiesTable: boolean, wallTime: number) => {
    const builder = new ModuleBuilder().memory(1, 1).exportMemory().table(2)
    const body = copiesTable ? [i32(0), i32(1), i32(1), 0xfc, 14, 0, 0] : []
    const module = builder.exportFunction('run', builder.func([], [], [], body)).bytes()
    const spec = createCampaignSpec(1, { f: 1, assurance: 'audited', module, deadline: MINUTE })
    const id = await requester.submit({ ...spec, resources: { ...spec.resources, wallTime } })
    await requester.wait(id)
    const [task] = (await requester.overview(id)).tasks
    return task?.failure?.cause ?? task?.state
  }
  expect([await outcomeOf(false, HOUR), await outcomeOf(true, MINUTE), await outcomeOf(true, HOUR)]).toEqual([
    'accepted',
    'accepted',
    'volunteer-time',
  ])
})
