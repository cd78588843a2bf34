import { COMPUTE_PROTOCOL_IDS, PROTOCOL_LIMITS } from '@askee/compute-protocol/names'
import { CAMPAIGN_TOPIC } from '@askee/compute-protocol/topic'
import { type CampaignId, digestOf, encode, type LeaseId, type Mesh } from '@askee/core'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { ConsentBandwidthLimiter } from '../../../worker/src/limits/consent-bandwidth.ts'
import { Cluster, TEST_PERMISSIONS, type Volunteer } from './support/cluster.ts'
import { EMPTY_MODULE, honestTask } from './support/function-executor.ts'
import { createConsentCheckedOperations } from './support/gated.ts'
import { signTestManifest } from './support/manifest.ts'

const INPUT = Uint8Array.of(1, 2, 3)
const LONG = { timeout: 60_000 }

let cluster: Cluster
beforeEach(() => {
  cluster = new Cluster()
})
afterEach(() => cluster.stop())

function manifestOf() {
  return signTestManifest(cluster.requesterIdentity, cluster.random)
}

/** A volunteer with this bandwidth limit, and a requester that counts the messages it receives. */
async function pairOf(bandwidthMbpsMax: number, task = honestTask) {
  const received = { offer: 0, commit: 0, bufferedHeartbeat: 0 }
  const mesh = await cluster.node(cluster.requesterIdentity)
  for (const name of ['offer', 'commit', 'bufferedHeartbeat'] as const) {
    mesh.handle(COMPUTE_PROTOCOL_IDS[name], PROTOCOL_LIMITS[name], async () => {
      received[name]++
      return encode(name === 'bufferedHeartbeat' ? { drop: [], interval: 0, priorities: [] } : { drop: [] })
    })
  }
  await mesh.putBlock(EMPTY_MODULE)
  const resources = { ...TEST_PERMISSIONS.resources, bandwidthMbpsMax }
  const volunteer = await cluster.volunteer(task, { permissions: { ...TEST_PERMISSIONS, resources } })
  return { received, mesh, volunteer }
}

/** Assigns the volunteer one task of a new campaign. */
async function assign(mesh: Mesh, { id, consent }: Volunteer, lease: LeaseId): Promise<CampaignId> {
  const { id: campaign, bytes: manifest } = manifestOf()
  const leases = [{ lease, task: 0, input: digestOf(INPUT), bytes: INPUT, expiresIn: 60_000 }]
  await mesh.request(id, COMPUTE_PROTOCOL_IDS.assign, encode({ v: 1, manifest, consent, leases }), LONG)
  return campaign
}

/** Exhausts the volunteer's bandwidth limit by sending it more than its burst size. Even invalid messages count. */
async function spend(mesh: Mesh, { id }: Volunteer): Promise<void> {
  for (let i = 0; i < 2; i++) {
    const sent = mesh.request(id, COMPUTE_PROTOCOL_IDS.reveal, new Uint8Array(900_000), { timeout: 500 })
    await sent.catch(() => undefined)
  }
}

const leaseOf = (n: number): LeaseId => `${n}`.padStart(32, '0') as LeaseId

describe('a consent whose bandwidth is exhausted', () => {
  it('CON-2 sends no heartbeat, notice, offer or reveal until the bandwidth limit allows it', async () => {
    const proceed = Promise.withResolvers<void>()
    // The second task finishes after the bandwidth is exhausted.
    let tasks = 0
    const { received, mesh, volunteer } = await pairOf(0.000001, async (request) => {
      if (++tasks === 2) await proceed.promise
      return honestTask(request)
    })
    const first = await assign(mesh, volunteer, leaseOf(1))
    await mesh.publish(CAMPAIGN_TOPIC, manifestOf().bytes)
    await assign(mesh, volunteer, leaseOf(2))
    await cluster.eventually(() => Object.values(received).every((times) => times > 0)).toBe(true)
    expect(received.commit).toBe(1)
    await spend(mesh, volunteer)
    proceed.resolve()
    await cluster.eventually(() => volunteer.worker.status().completed).toBe(2)
    // Let messages in flight arrive.
    await cluster.time.sleep(200)
    const before = { ...received }
    await mesh.publish(CAMPAIGN_TOPIC, manifestOf().bytes)
    const asked = encode({ v: 1, campaign: first, leases: [leaseOf(1)] })
    const answer = mesh.request(volunteer.id, COMPUTE_PROTOCOL_IDS.reveal, asked, { timeout: 10_000 })
    await expect(answer).rejects.toMatchObject({ code: 'mesh/timeout' })
    expect(received).toEqual({ ...before, commit: 1 })
    // The reveal was processed, and only its response is delayed.
    expect(volunteer.worker.status().leases.map(({ state }) => state)).toContain('revealed')
  })

  it('CON-1 reveals no result if the consent ends while the response waits for bandwidth', async () => {
    const { mesh, volunteer } = await pairOf(2)
    const campaign = await assign(mesh, volunteer, leaseOf(1))
    await cluster.eventually(() => volunteer.worker.status().completed).toBe(1)
    await spend(mesh, volunteer)
    const asked = encode({ v: 1, campaign, leases: [leaseOf(1)] })
    const answer = expect(
      mesh.request(volunteer.id, COMPUTE_PROTOCOL_IDS.reveal, asked, LONG),
    ).rejects.toMatchObject({
      code: 'mesh/refused',
      details: { code: 'consent/suspended' },
    })
    const states = () => volunteer.worker.status().leases.map(({ state }) => state)
    await cluster.eventually(states).toEqual(['revealed'])
    volunteer.registry.suspend(volunteer.consent, 'a test')
    await answer
  })

  it('CON-1 requests no block if the consent ends while the fetch waits for bandwidth', async () => {
    const { mesh, volunteer } = await pairOf(1)
    const { registry: consents, consent } = volunteer
    const { time } = cluster
    const bandwidth = new ConsentBandwidthLimiter({ consents, clock: time, timers: time })
    const gated = createConsentCheckedOperations({ mesh: volunteer.mesh, consents, bandwidth })
    await bandwidth.take(consent, 1024 * 1024, 'block')
    const { id: campaign, manifest } = manifestOf()
    const block = await mesh.putBlock(Uint8Array.of(5))
    const options = { maxBytes: 1024 * 1024, signal: new AbortController().signal }
    const fetching = expect(
      gated.fetch({ consent, campaign, manifest }, block, options),
    ).rejects.toMatchObject({
      code: 'consent/suspended',
    })
    await time.sleep(1000)
    consents.suspend(consent, 'a test')
    await fetching
  })
})
