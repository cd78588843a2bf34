import { assignmentResponseSchema } from '@askee/compute-protocol/messages'
import { COMPUTE_PROTOCOL_IDS, PROTOCOL_LIMITS } from '@askee/compute-protocol/names'
import { decode, digestOf, encode } from '@askee/core'
import { createMemoryBlockStore, overrideMethods } from '@askee/core/testing'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { ConsentBandwidthLimiter } from '../../../worker/src/limits/consent-bandwidth.ts'
import { Cluster, createCampaignSpec, TEST_PERMISSIONS, type Volunteer } from './support/cluster.ts'
import { honestTask } from './support/function-executor.ts'
import { createConsentCheckedOperations } from './support/gated.ts'
import { createLargeOutputCampaign } from './support/large-tasks.ts'
import { signTestManifest } from './support/manifest.ts'

let cluster: Cluster
beforeEach(() => {
  cluster = new Cluster()
})
afterEach(() => cluster.stop())

/** Starts a volunteer whose consent has these limits. The returned `peakBytes` gives the peak size of its block store. */
async function volunteerWith(limits: { storageGbMax?: number; bandwidthMbpsMax?: number }) {
  const store = createMemoryBlockStore()
  let peakBytes = 0
  const blocks = overrideMethods(store, {
    put: async (bytes) => {
      const digest = await store.put(bytes)
      peakBytes = Math.max(peakBytes, store.size())
      return digest
    },
  })
  const resources = { ...TEST_PERMISSIONS.resources, ...limits }
  const volunteer = await cluster.volunteer(honestTask, {
    blocks,
    permissions: { ...TEST_PERMISSIONS, resources },
    init: { slots: 2 },
  })
  return { volunteer, blocks, peakBytes: () => peakBytes }
}

/** Signs a manifest for a campaign of the cluster's requester. */
function manifestOf(outputBytes: number): ReturnType<typeof signTestManifest> {
  return signTestManifest(cluster.requesterIdentity, cluster.random, {
    module: digestOf(Uint8Array.of(1)),
    outputBytes,
  })
}

/** Sends the volunteer an unsolicited assignment, and returns the leases that it refused. */
async function assigned({ id, consent }: Volunteer, from: { mesh: Volunteer['mesh'] }, outputBytes: number) {
  const manifest = manifestOf(outputBytes).bytes
  const input = digestOf(new Uint8Array())
  const leases = [{ lease: 'ab'.repeat(16), task: 0, input, bytes: new Uint8Array(), expiresIn: 1000 }]
  const answer = await from.mesh.request(
    id,
    COMPUTE_PROTOCOL_IDS.assign,
    encode({ v: 1, manifest, consent, leases }),
  )
  return decode(answer, assignmentResponseSchema, PROTOCOL_LIMITS.assign.maxResponseBytes).refused
}

describe('a volunteer with tight consent limits', () => {
  it('CON-2 completes a campaign larger than the disk limit without exceeding that limit', async () => {
    const requester = await cluster.requester()
    // Each block has 70,000 bytes. Used inputs can be evicted, but unsettled results cannot.
    const { volunteer, blocks, peakBytes } = await volunteerWith({ storageGbMax: 0.00023 })
    const report = await requester.wait(
      await requester.submit({ ...createLargeOutputCampaign(8), f: 0, deadline: 50_000 }),
    )
    expect(report.tasks.map(({ state }) => state)).toEqual(report.tasks.map(() => 'accepted'))
    expect(report.accused).toEqual([])
    expect(peakBytes()).toBeGreaterThan(140_000)
    expect(peakBytes()).toBeLessThanOrEqual(230_000)
    await cluster
      .eventually(async () => (await volunteer.worker.storageUse(volunteer.consent))?.used)
      .toBe(blocks.size())
  })

  it('CON-2 neither offers nor accepts work that could never fit within the disk limit', async () => {
    const requester = await cluster.requester()
    const { volunteer, blocks } = await volunteerWith({ storageGbMax: 0.00005 })
    const events: string[] = []
    requester.onEvent(({ type }) => events.push(type))
    await requester.wait(await requester.submit({ ...createLargeOutputCampaign(1), deadline: 10_000 }))
    expect(events).not.toContain('offer')
    expect(await assigned(volunteer, requester, 70_000)).toMatchObject([{ code: 'consent/storage-never' }])
    expect(volunteer.worker.status().leases).toEqual([])
    expect(blocks.size()).toBe(0)
  })

  it("CON-2 is assigned a task only once if the task's input can never fit within the disk limit", async () => {
    const requester = await cluster.requester()
    // Enough space for a result, but not for an input as well.
    await volunteerWith({ storageGbMax: 0.0001 })
    let assigned = 0
    requester.onEvent(({ type }) => {
      if (type === 'assigned') assigned++
    })
    const id = await requester.submit({ ...createLargeOutputCampaign(1), f: 0 })
    await cluster.eventually(() => requester.report(id).volunteers).toMatchObject({ ready: 0, cramped: 1 })
    // Three times the longest backoff.
    await cluster.time.sleep(180_000)
    expect(assigned).toBe(1)
  })

  it('CON-2 sends nothing, not even an offer, under a consent that allows no traffic', async () => {
    const requester = await cluster.requester()
    const { volunteer } = await volunteerWith({ bandwidthMbpsMax: 0 })
    const events: string[] = []
    requester.onEvent(({ type }) => events.push(type))
    await requester.wait(await requester.submit(createCampaignSpec(1, { deadline: 10_000 })))
    expect(events).not.toContain('offer')
    expect(volunteer.worker.status().leases).toEqual([])
  })

  it('CON-5 stops work for an ended consent without waiting for bandwidth', async () => {
    const requester = await cluster.requester()
    // After the burst, the next input would take days.
    const { volunteer } = await volunteerWith({ bandwidthMbpsMax: 0.000001 })
    // No output equals another task's input, which would then be cached already.
    const inputs = Array.from({ length: 20 }, (_, i) => new Uint8Array(70_000).fill(2 * i))
    void requester
      .submit({ ...createLargeOutputCampaign(0), inputs, f: 0, deadline: 20_000 })
      .catch(() => undefined)
    const waiting = () => volunteer.worker.status().leases.filter(({ state }) => state === 'fetching')
    await cluster.eventually(() => waiting().some(({ since }) => cluster.time.now() - since > 500)).toBe(true)
    const { tokens } = volunteer.registry.revoke(volunteer.consent, 'a test')
    await volunteer.worker.untilStopped(tokens)
    expect(volunteer.worker.status().leases).toEqual([])
  })

  it('CON-5 aborts a throttled fetch when the last task that needs it ends', async () => {
    const { volunteer } = await volunteerWith({ bandwidthMbpsMax: 0.000001 })
    const { registry: consents, consent, mesh } = volunteer
    const bandwidth = new ConsentBandwidthLimiter({ consents, clock: cluster.time, timers: cluster.time })
    await bandwidth.take(consent, 1024 * 1024, 'block')
    const gated = createConsentCheckedOperations({ mesh, consents, bandwidth })
    const { id: campaign, manifest } = manifestOf(10)
    const wanted = new AbortController()
    const options = { maxBytes: 1024 * 1024, signal: wanted.signal }
    const fetching = gated.fetch({ consent, campaign, manifest }, manifest.module, options)
    const failed = expect(fetching).rejects.toBe('consent/revoked')
    await cluster.time.sleep(20)
    wanted.abort('consent/revoked')
    await failed
  })
})
