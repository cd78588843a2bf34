import { signSettlement } from '@askee/compute-protocol/documents'
import { COMPUTE_PROTOCOL_IDS } from '@askee/compute-protocol/names'
import { Semaphore } from '@askee/compute-protocol/semaphore'
import { grantForTest } from '@askee/consent/testing'
import {
  type CampaignId,
  type Digest,
  digestOf,
  encode,
  type Fuel,
  type LeaseId,
  type Mesh,
} from '@askee/core'
import { overrideMethods } from '@askee/core/testing'
import { createIdentity, type Identity } from '@askee/keys'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { Cluster, TEST_PERMISSIONS, type Volunteer } from './support/cluster.ts'
import { EMPTY_MODULE, honestTask } from './support/function-executor.ts'
import { signTestManifest } from './support/manifest.ts'

/** A block that the requester never sends. */
const SLOW = digestOf(Uint8Array.of(9))
const QUICK = digestOf(EMPTY_MODULE)
const INPUT = Uint8Array.of(1, 2, 3)

let cluster: Cluster
beforeEach(() => {
  cluster = new Cluster()
})
afterEach(() => cluster.stop())

/**
 * Starts a volunteer whose fetches of the block `SLOW` hang until aborted. The returned `fetching` counts the hanging fetches.
 */
async function volunteerOf(slots: number, task = honestTask) {
  let fetching = 0
  const slow = async (signal: AbortSignal | undefined): Promise<never> => {
    fetching++
    const { promise, reject } = Promise.withResolvers<never>()
    signal?.addEventListener('abort', () => reject(signal.reason))
    return promise.finally(() => fetching--)
  }
  const volunteer = await cluster.volunteer(task, {
    init: { slots },
    wrapMesh: (mesh) =>
      overrideMethods(mesh, {
        getBlock: (digest, options) =>
          digest === SLOW ? slow(options?.signal) : mesh.getBlock(digest, options),
      }),
  })
  return { volunteer, fetching: () => fetching }
}

/** A requester that the volunteer has consented to. */
async function requesterOf(volunteer: Volunteer) {
  const identity = createIdentity(cluster.random)
  const mesh = await cluster.node(identity)
  await mesh.putBlock(EMPTY_MODULE)
  const { id: consent } = grantForTest(volunteer.registry, identity.id, { permissions: TEST_PERMISSIONS })
  return { identity, mesh, consent }
}

interface TaskBatch {
  readonly module: Digest
  readonly tasks: number
  readonly input?: Digest
}

let leases = 0
/** Assigns the volunteer tasks of a new campaign. The volunteer is expected to accept them all. */
async function assign(
  { id }: Volunteer,
  { identity, mesh, consent }: { identity: Identity; mesh: Mesh; consent: string },
  { module, tasks, input }: TaskBatch,
) {
  const { id: campaign, bytes: manifest } = signTestManifest(identity, cluster.random, {
    module,
    count: tasks,
  })
  const wanted = Array.from({ length: tasks }, (_, task) => ({
    lease: `${leases++}`.padStart(32, '0'),
    task,
    input: input ?? digestOf(INPUT),
    bytes: input === undefined ? INPUT : null,
    expiresIn: 60_000,
  }))
  await mesh.request(id, COMPUTE_PROTOCOL_IDS.assign, encode({ v: 1, manifest, consent, leases: wanted }))
  return { campaign, leases: wanted.map(({ lease }) => lease as LeaseId) }
}

/** Cancels the leases. */
async function cancel(
  { id }: Volunteer,
  { identity, mesh }: { identity: Identity; mesh: Mesh },
  { campaign, leases }: { campaign: CampaignId; leases: readonly LeaseId[] },
): Promise<void> {
  const settlements = leases.map((lease) => ({
    lease,
    outcome: 'cancelled' as const,
    credit: 0n as Fuel,
    receipt: null,
  }))
  const document = signSettlement(identity, { v: 1, campaign, settlements })
  await mesh.request(id, COMPUTE_PROTOCOL_IDS.settle, encode({ v: 1, document }))
}

const states = ({ worker }: Volunteer, of: string): string[] =>
  worker
    .status()
    .leases.filter(({ consent }) => consent === of)
    .map(({ state }) => state)

describe('a worker with a slow block download', () => {
  it("CON-5 stops the work of a revoked consent without waiting for another consent's download", async () => {
    const { volunteer, fetching } = await volunteerOf(4)
    const slow = await requesterOf(volunteer)
    const other = await requesterOf(volunteer)
    await assign(volunteer, slow, { module: SLOW, tasks: 1 })
    await cluster.eventually(fetching).toBe(1)
    await assign(volunteer, other, { module: QUICK, tasks: 1, input: SLOW })
    const { tokens } = volunteer.registry.revoke(other.consent, 'a test')
    // The released name of `untilStopped`.
    await volunteer.worker.untilStopped(tokens)
    expect(states(volunteer, other.consent)).toEqual([])
    expect(states(volunteer, slow.consent)).toEqual(['fetching'])
  })

  it.each([
    ['module', { module: SLOW, tasks: 3 }],
    ['input', { module: QUICK, tasks: 3, input: SLOW }],
  ])("NET-5 runs other requesters' tasks in its only slot while the slow %s downloads", async (_, batch) => {
    const { volunteer, fetching } = await volunteerOf(1)
    const slow = await requesterOf(volunteer)
    const other = await requesterOf(volunteer)
    await assign(volunteer, slow, batch)
    await cluster.eventually(fetching).toBe(1)
    await assign(volunteer, other, { module: QUICK, tasks: 2 })
    await cluster.eventually(() => volunteer.worker.status().completed).toBe(2)
    expect(states(volunteer, slow.consent).sort()).toEqual(['fetching', 'queued', 'queued'])
  })

  it('CMP-4 runs no more tasks than there are slots, across all requesters', async () => {
    let [running, peak] = [0, 0]
    const { volunteer } = await volunteerOf(2, async (request) => {
      peak = Math.max(peak, ++running)
      await cluster.time.sleep(5)
      running--
      return honestTask(request)
    })
    for (let i = 0; i < 3; i++) {
      await assign(volunteer, await requesterOf(volunteer), { module: QUICK, tasks: 3 })
    }
    await cluster.eventually(() => volunteer.worker.status().completed).toBe(9)
    expect(peak).toBe(2)
  })

  it('CMP-4 aborts the download once no lease needs the block', async () => {
    const { volunteer, fetching } = await volunteerOf(2)
    const slow = await requesterOf(volunteer)
    const first = await assign(volunteer, slow, { module: SLOW, tasks: 1 })
    const second = await assign(volunteer, slow, { module: SLOW, tasks: 1 })
    expect(states(volunteer, slow.consent)).toEqual(['fetching', 'fetching'])
    await cancel(volunteer, slow, first)
    expect(states(volunteer, slow.consent)).toEqual(['fetching'])
    expect(fetching()).toBe(1)
    await cancel(volunteer, slow, second)
    expect(states(volunteer, slow.consent)).toEqual([])
    await cluster.eventually(fetching).toBe(0)
    // The next lease must not join the aborted fetch.
    await assign(volunteer, slow, { module: SLOW, tasks: 1 })
    await cluster.eventually(fetching).toBe(1)
  })
})

describe('Semaphore', () => {
  it('NET-5 skips a waiter whose signal is aborted', async () => {
    const budget = new Semaphore(2)
    const { promise, resolve } = Promise.withResolvers<void>()
    const first = budget.use(1, () => promise)
    const gone = new AbortController()
    const large = budget.use(2, async () => 'large', gone.signal)
    const small = budget.use(1, async () => 'small')
    gone.abort(new Error('gone'))
    await expect(large).rejects.toThrow('gone')
    expect(await small).toBe('small')
    await expect(budget.use(1, async () => 'late', gone.signal)).rejects.toThrow('gone')
    resolve()
    await first
    expect(await budget.use(2, async () => 'all')).toBe('all')
  })
})
