import { digestOf, type NodeId } from '@askee/core'
import { createIdentity } from '@askee/keys'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { encodeInputList } from '../../src/campaigns/campaign.ts'
import { Cluster, createCampaignSpec } from './support/cluster.ts'
import { EMPTY_MODULE, honestTask, neverEndingTask } from './support/function-executor.ts'

let cluster: Cluster
beforeEach(() => {
  cluster = new Cluster()
})
afterEach(() => cluster.stop())

describe('block access control', () => {
  it('CMP-9 CMP-16 CON-1 serves the module to nodes that work for the running campaign, and inputs only for their leases', async () => {
    const requester = await cluster.requester()
    const known = await cluster.volunteer(neverEndingTask)
    const unknownPeer = createIdentity(cluster.random).id
    const spec = createCampaignSpec(3)
    const id = await requester.submit(spec)
    const inputs = spec.inputs.map((input) => digestOf(input))
    const artefacts = [digestOf(EMPTY_MODULE), digestOf(encodeInputList(inputs)), ...inputs]
    const open = (peer: NodeId): boolean[] => artefacts.map((digest) => requester.mayFetch(peer, digest))
    expect(open(known.id)).toEqual([false, false, false, false, false])
    await cluster.eventually(() => open(known.id)).toEqual([true, false, true, true, false])
    expect(open(unknownPeer)).toEqual([false, false, false, false, false])
    expect(open('constructor' as NodeId)).toEqual([false, false, false, false, false])
    expect(requester.mayFetch(known.id, digestOf(Uint8Array.of(9)))).toBe(false)
    await requester.cancel(id, 'enough')
    expect(open(known.id)).toEqual([false, false, false, false, false])
  })

  it('GOV-4 CMP-9 serves the module to a paused node only while it still holds leases', async () => {
    const requester = await cluster.requester()
    const { id: node, worker } = await cluster.volunteer(neverEndingTask)
    const id = await requester.submit(createCampaignSpec(3))
    const states = (): string[] => worker.status().leases.map(({ state }) => state)
    await cluster.eventually(states).toEqual(expect.arrayContaining(['running', 'queued']))
    worker.admit('begun')
    await cluster.eventually(() => requester.report(id).volunteers.gone).toBe(1)
    expect(states()).toContain('running')
    expect(requester.mayFetch(node, digestOf(EMPTY_MODULE))).toBe(true)
    worker.admit('nothing')
    await cluster.eventually(() => requester.mayFetch(node, digestOf(EMPTY_MODULE))).toBe(false)
  })

  it('CMP-9 serves a module that two campaigns share until both have ended', async () => {
    const requester = await cluster.requester()
    const known = await cluster.volunteer(neverEndingTask)
    const [first, second] = [
      await requester.submit(createCampaignSpec(1)),
      await requester.submit(createCampaignSpec(1)),
    ]
    for (const id of [first, second]) {
      await cluster.eventually(() => requester.report(id).volunteers.ready).toBe(1)
    }
    await requester.cancel(first, 'enough')
    expect(requester.mayFetch(known.id, digestOf(EMPTY_MODULE))).toBe(true)
    await requester.cancel(second, 'enough')
    expect(requester.mayFetch(known.id, digestOf(EMPTY_MODULE))).toBe(false)
  })

  it("CMP-3 CMP-9 serves an output only to its lease's requester, while the lease is held", async () => {
    const requester = await cluster.requester()
    const { worker } = await cluster.volunteer(honestTask)
    await cluster.volunteer(neverEndingTask)
    await cluster.volunteer(neverEndingTask)
    const unknownPeer = createIdentity(cluster.random).id
    const id = await requester.submit(createCampaignSpec(1))
    const output = digestOf(Uint8Array.of(1, 1, 8))
    const requesterId = cluster.requesterIdentity.id
    expect(worker.mayFetch(requesterId, output)).toBe(false)
    await cluster.eventually(() => worker.status().leases[0]?.state).toBe('committed')
    expect(worker.mayFetch(requesterId, output)).toBe(true)
    expect(worker.mayFetch(unknownPeer, output)).toBe(false)
    expect(worker.mayFetch(requesterId, digestOf(Uint8Array.of(1)))).toBe(false)
    await requester.cancel(id, 'enough')
    await cluster.eventually(() => worker.mayFetch(requesterId, output)).toBe(false)
  })
})
