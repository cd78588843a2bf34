import { COMPUTE_PROTOCOL_IDS } from '@askee/compute-protocol/names'
import { encode } from '@askee/core'
import { createMemoryBlockStore, overrideMethods } from '@askee/core/testing'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { Cluster, createCampaignSpec, OFFER_HEAD } from './support/cluster.ts'
import { honestTask } from './support/function-executor.ts'
import { createLargeOutputCampaign } from './support/large-tasks.ts'

let cluster: Cluster
beforeEach(() => {
  cluster = new Cluster()
})
afterEach(() => cluster.stop())

describe('revoking a consent', () => {
  it('CON-5 kills its running tasks at once', async () => {
    const requester = await cluster.requester()
    const volunteer = await cluster.volunteer(() => new Promise(() => {}), { init: { slots: 2 } })
    await requester.submit(createCampaignSpec(4))
    await cluster
      .eventually(() => volunteer.worker.status().leases.filter(({ state }) => state === 'running').length)
      .toBe(2)
    const { tokens } = volunteer.registry.show(volunteer.consent)
    volunteer.registry.revoke(volunteer.consent, 'a test')
    expect(volunteer.worker.status().leases).toEqual([])
    await volunteer.worker.untilStopped(tokens)
    const acts = volunteer.registry.history.entries(volunteer.consent).map(({ act }) => act)
    expect(acts).toContain('used')
    expect(acts.indexOf('revoked')).toBeGreaterThan(acts.indexOf('used'))
  })

  it('CON-5 makes the requester reassign the work without a penalty', async () => {
    const requester = await cluster.requester()
    const lost: { node: string; reason: string }[] = []
    const offers: string[] = []
    requester.onEvent((event) => {
      if (event.type === 'lease-lost') lost.push({ node: event.node, reason: event.reason })
      if (event.type === 'offer') offers.push(event.node)
    })
    const stuck = await cluster.volunteer(() => new Promise(() => {}))
    await cluster.volunteers(3)
    const id = await requester.submit(createCampaignSpec(6))
    await cluster.eventually(() => stuck.worker.status().leases.length).toBeGreaterThan(0)
    stuck.registry.revoke(stuck.consent, 'a test')
    const report = await requester.wait(id)
    expect(report.state).toBe('finished')
    expect(report.accused).toEqual([])
    const reasons = lost.filter(({ node }) => node === stuck.id).map(({ reason }) => reason)
    expect(reasons.length).toBeGreaterThan(0)
    expect(new Set(reasons)).toEqual(new Set(['consent/revoked']))
    await cluster
      .eventually(() => stuck.registry.history.entries(stuck.consent).map(({ act }) => act))
      .toContain('told')
  })

  it('CON-5 makes the requester reassign the work even if the worker has stopped', async () => {
    const requester = await cluster.requester()
    const lost: string[] = []
    requester.onEvent((event) => {
      if (event.type === 'lease-lost') lost.push(event.reason)
    })
    const mute = await cluster.volunteer(() => new Promise(() => {}))
    void requester.submit(createCampaignSpec(1)).catch(() => undefined)
    await cluster.eventually(() => mute.worker.status().leases.length).toBe(1)
    await mute.worker.stop()
    mute.registry.revoke(mute.consent, 'a test')
    await cluster.eventually(() => lost).toEqual(['consent/revoked'])
  })

  it('CON-5 makes the requester refuse later offers that carry the revoked token', async () => {
    const requester = await cluster.requester()
    const volunteer = await cluster.volunteer()
    volunteer.registry.revoke(volunteer.consent, 'a test')
    await cluster
      .eventually(() => volunteer.registry.history.entries(volunteer.consent).map(({ act }) => act))
      .toContain('told')
    const offer = {
      ...OFFER_HEAD,
      campaign: await requester.submit(createCampaignSpec(1)),
      token: volunteer.token,
      capabilities: { engine: 'v8', tier: 'process', slots: 1, queue: 8, memoryBytes: 1e9 },
    }
    const answer = volunteer.mesh.request(requester.mesh.self, COMPUTE_PROTOCOL_IDS.offer, encode(offer))
    await expect(answer).rejects.toMatchObject({ code: 'mesh/refused', details: { code: 'consent/revoked' } })
  })

  it('CON-5 erases only the blocks that were stored under it', async () => {
    const requester = await cluster.requester()
    const blocks = createMemoryBlockStore()
    const volunteer = await cluster.volunteer(honestTask, { blocks })
    const own = await blocks.put(Uint8Array.of(1, 2, 3))
    await cluster.volunteer(() => new Promise(() => {}))
    await cluster.volunteer(() => new Promise(() => {}))
    void requester.submit(createLargeOutputCampaign(2))
    await cluster.eventually(() => volunteer.worker.status().completed).toBe(2)
    expect(blocks.size()).toBeGreaterThan(100)
    const { tokens } = volunteer.registry.revoke(volunteer.consent, 'a test')
    await volunteer.worker.untilStopped(tokens)
    await volunteer.holdings.erase(tokens, blocks)
    expect(blocks.size()).toBe(3)
    expect(await blocks.has(own)).toBe(true)
    expect(volunteer.holdings.tokens()).toEqual([])
  })

  it('CON-5 erases a block that was still downloading when the consent ended', async () => {
    const requester = await cluster.requester()
    const blocks = createMemoryBlockStore()
    const arrived = Promise.withResolvers<void>()
    const proceed = Promise.withResolvers<void>()
    const volunteer = await cluster.volunteer(honestTask, {
      blocks,
      wrapMesh: (mesh) =>
        overrideMethods(mesh, {
          getBlock: async (digest, options) => {
            const bytes = await mesh.getBlock(digest, options)
            arrived.resolve()
            await proceed.promise
            return bytes
          },
        }),
    })
    void requester.submit(createCampaignSpec(1)).catch(() => undefined)
    await arrived.promise
    expect(blocks.size()).toBeGreaterThan(0)
    const { tokens } = volunteer.registry.revoke(volunteer.consent, 'a test')
    // The revoke command's erasure runs first, before the pending block is on disk.
    await volunteer.holdings.erase(tokens, blocks)
    const late = await blocks.put(new Uint8Array(10).fill(9))
    volunteer.holdings.note(tokens[0] as string, late)
    proceed.resolve()
    await volunteer.worker.untilStopped(tokens)
    await cluster.eventually(() => blocks.size()).toBe(0)
  })

  it('CON-1 prevents an offer that was still waiting for its random delay', async () => {
    const requester = await cluster.requester()
    const offers: string[] = []
    requester.onEvent(({ type }) => offers.push(type))
    const volunteer = await cluster.volunteer()
    let isCovered = false
    const { covering } = volunteer.registry
    volunteer.registry.covering = (question) => {
      const found = covering.call(volunteer.registry, question)
      // The offer is about to be delayed.
      if (found !== undefined && !isCovered) {
        isCovered = true
        cluster.time.after(0, () => volunteer.registry.suspend(volunteer.consent, 'a test'))
      }
      return found
    }
    void requester.submit(createCampaignSpec(1)).catch(() => undefined)
    await cluster.eventually(() => isCovered).toBe(true)
    await cluster.time.sleep(10_000)
    expect(offers).not.toContain('offer')
  })
})
