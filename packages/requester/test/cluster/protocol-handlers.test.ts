import { assignmentResponseSchema, leasesToDropSchema } from '@askee/compute-protocol/messages'
import { COMPUTE_PROTOCOL_IDS, PROTOCOL_LIMITS } from '@askee/compute-protocol/names'
import { CAMPAIGN_TOPIC } from '@askee/compute-protocol/topic'
import type { ConsentGate } from '@askee/consent'
import { AskeeError, decode, digestOf, encode, type Mesh, type NodeId, toHex } from '@askee/core'
import { overrideMethods } from '@askee/core/testing'
import { createIdentity, type Identity } from '@askee/keys'
import type { ExecutionRequest, TaskResult } from '@askee/sandbox'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import {
  Cluster,
  createCampaignSpec,
  expectFinished,
  OFFER_HEAD,
  TEST_PERMISSIONS,
  type Volunteer,
} from './support/cluster.ts'
import { EMPTY_MODULE, honestTask } from './support/function-executor.ts'
import { signTestManifest } from './support/manifest.ts'
import { expiringAfterChecks, getRefusalCode as refusal } from './support/refusals.ts'

let cluster: Cluster
beforeEach(() => {
  cluster = new Cluster()
})
afterEach(() => cluster.stop())

async function startUnknownPeer(): Promise<{ identity: Identity; mesh: Mesh }> {
  const identity = createIdentity(cluster.random)
  return { identity, mesh: await cluster.node(identity) }
}

/** A manifest signed by `identity`, as it would be announced. */
function manifestOf(identity: Identity, created = cluster.time.now(), purpose = 'tests'): Uint8Array {
  return signTestManifest(identity, cluster.random, {
    module: digestOf(Uint8Array.of(1)),
    created,
    purpose,
    outputBytes: 10,
  }).bytes
}

function assignment(manifest: Uint8Array, consent: string, lease = 'ab'.repeat(16)): Uint8Array {
  const input = digestOf(new Uint8Array())
  const leases = [{ lease, task: 0, input, bytes: new Uint8Array(), expiresIn: 1000 }]
  return encode({ v: 1, manifest, consent, leases })
}

/** A consent gate that allows work until `end` is called. */
function closable() {
  let isOver = false
  const gate = (own: ConsentGate): ConsentGate =>
    overrideMethods(own, {
      check: (id, question) => {
        if (isOver) throw new AskeeError('consent/expired', 'it has just ended')
        return own.check(id, question)
      },
    })
  const end = (): void => {
    isOver = true
  }
  return { gate, end }
}

/** Collects the reasons for this volunteer's lost leases. */
function lossesOf(
  requester: Awaited<ReturnType<Cluster['requester']>>,
  { id }: Volunteer,
): readonly string[] {
  const lost: string[] = []
  requester.onEvent((event) => {
    if (event.type === 'lease-lost' && event.node === id) lost.push(event.reason)
  })
  return lost
}

describe('consent enforcement', () => {
  it('CON-1 makes no offer without a consent that covers the campaign', async () => {
    const requester = await cluster.requester()
    const tasks = { ...TEST_PERMISSIONS.tasks, kinds: ['ml-training' as const] }
    const { worker } = await cluster.volunteer(honestTask, { permissions: { ...TEST_PERMISSIONS, tasks } })
    const events: string[] = []
    requester.onEvent(({ type }) => events.push(type))
    expect(worker.hasUncovered(requester.mesh.self)).toBe(false)
    const id = await requester.submit(createCampaignSpec(2))
    await cluster.eventually(() => worker.hasUncovered(requester.mesh.self)).toBe(true)
    await requester.cancel(id, 'enough')
    expect(events).not.toContain('offer')
    expect(worker.status().completed).toBe(0)
  })

  it("CON-1 neither offers nor accepts work whose purpose differs from the consent's", async () => {
    const requester = await cluster.requester()
    const { id, consent, worker } = await cluster.volunteer()
    const events: string[] = []
    requester.onEvent(({ type }) => events.push(type))
    await requester.wait(
      await requester.submit(createCampaignSpec(2, { purpose: 'Tests', deadline: 10_000 })),
    )
    expect(events).not.toContain('offer')
    const manifest = manifestOf(cluster.requesterIdentity, cluster.time.now(), 'tests and more')
    const answer = await requester.mesh.request(
      id,
      COMPUTE_PROTOCOL_IDS.assign,
      assignment(manifest, consent),
    )
    const { refused } = decode(answer, assignmentResponseSchema, PROTOCOL_LIMITS.assign.maxResponseBytes)
    expect(refused).toMatchObject([{ code: 'consent/purpose' }])
    expect(worker.status().leases).toEqual([])
  })

  it('CON-7 records the campaign and stated purpose for which a consent was used', async () => {
    const requester = await cluster.requester()
    const { registry, consent } = await cluster.volunteer()
    const campaign = await requester.submit(createCampaignSpec(1, { f: 0 }))
    await expectFinished(requester, campaign)
    const uses = registry.history.entries(consent).filter(({ act }) => act === 'used')
    expect(uses).toMatchObject([{ content: { campaign, purpose: 'tests', tasks: 1 } }])
  })

  it('CON-1 refuses the assignment when the consent ended after the offer', async () => {
    const requester = await cluster.requester()
    await cluster.volunteers(3)
    const revoked = await cluster.volunteer(honestTask, { gate: expiringAfterChecks(0) })
    const lost: string[] = []
    requester.onEvent((event) => {
      if (event.type === 'lease-lost' && event.node === revoked.id) lost.push(event.reason)
    })
    const report = await requester.wait(await requester.submit(createCampaignSpec(10)))
    expect(report.state).toBe('finished')
    expect(lost).toContain('consent/expired')
    expect(revoked.worker.status()).toMatchObject({ completed: 0, failed: 0, leases: [] })
    expect(revoked.worker.status().refused).toBeGreaterThan(0)
  })

  it('CON-1 starts nothing when the consent ended while the task waited', async () => {
    const requester = await cluster.requester()
    await cluster.volunteers(3)
    let ran = 0
    const revoked = await cluster.volunteer(
      (request) => {
        ran++
        return honestTask(request)
      },
      { gate: expiringAfterChecks(1) },
    )
    const lost = lossesOf(requester, revoked)
    const report = await requester.wait(await requester.submit(createCampaignSpec(10)))
    expect(report.state).toBe('finished')
    expect(ran).toBe(0)
    expect(lost).toContain('consent/expired')
    expect(revoked.worker.status()).toMatchObject({ completed: 0, failed: 0 })
  })

  it('CON-1 fetches nothing when the consent ended while the task waited', async () => {
    const requester = await cluster.requester()
    await cluster.volunteers(3)
    let fetched = 0
    const revoked = await cluster.volunteer(honestTask, {
      gate: expiringAfterChecks(1),
      wrapMesh: (mesh) =>
        overrideMethods(mesh, {
          getBlock: (digest, options) => {
            fetched++
            return mesh.getBlock(digest, options)
          },
        }),
    })
    const lost = lossesOf(requester, revoked)
    await expectFinished(requester, await requester.submit(createCampaignSpec(10)))
    expect(lost).toContain('consent/expired')
    expect(fetched).toBe(0)
  })

  it('CON-1 fetches no input when the consent ended while the module was fetched', async () => {
    const requester = await cluster.requester()
    const fetched: string[] = []
    const revoked = await cluster.volunteer(honestTask, {
      gate: expiringAfterChecks(2),
      wrapMesh: (mesh) =>
        overrideMethods(mesh, {
          getBlock: (digest, options) => {
            fetched.push(digest)
            return mesh.getBlock(digest, options)
          },
        }),
    })
    await cluster.volunteers(2)
    const lost = lossesOf(requester, revoked)
    await requester.submit(createCampaignSpec(0, { inputs: [new Uint8Array(20_000)] }))
    await cluster.eventually(() => lost).toContain('consent/expired')
    expect(fetched).toEqual([digestOf(EMPTY_MODULE)])
  })

  it('CON-1 reveals no result after the consent has ended, and the worker is not blamed', async () => {
    for (const heartbeatPeriod of [1000, 60_000]) {
      const requester = await cluster.requester()
      const { gate, end } = closable()
      const revoked = await cluster.volunteer(honestTask, { init: { heartbeatPeriod }, gate })
      const goOn = Promise.withResolvers<void>()
      const others = async (request: ExecutionRequest): Promise<TaskResult> => {
        await goOn.promise
        return honestTask(request)
      }
      for (let i = 0; i < 2; i++) await cluster.volunteer(others)
      const lost: string[] = []
      requester.onEvent((event) => {
        if (event.type === 'lease-lost' && event.node === revoked.id) lost.push(event.reason)
      })
      const id = await requester.submit(createCampaignSpec(1))
      await cluster.eventually(() => revoked.worker.status().leases[0]?.state).toBe('committed')
      end()
      goOn.resolve()
      await expectFinished(requester, id)
      // It offers again, because its consent appears to cover the campaign, and refuses again.
      expect(new Set(lost)).toEqual(new Set(['consent/expired']))
      expect(revoked.worker.status()).toMatchObject({ leases: [], failed: 0 })
      expect(revoked.worker.status().credit.size).toBe(0)
      await cluster.stop()
      cluster = new Cluster()
    }
  })

  it('CON-1 stops a running task when its consent ends', async () => {
    const requester = await cluster.requester()
    const { gate, end } = closable()
    const revoked = await cluster.volunteer(() => new Promise(() => {}), { gate })
    await cluster.volunteers(2)
    const id = await requester.submit(createCampaignSpec(1))
    await cluster
      .eventually(() => revoked.worker.status().leases.map(({ state }) => state))
      .toEqual(['running'])
    end()
    await cluster.eventually(() => revoked.worker.status().leases).toEqual([])
    expect(revoked.worker.status().failed).toBe(0)
    expect((await requester.wait(id)).state).toBe('finished')
  })

  it('CMP-10 lets a new node replace a departed one when the campaign is at its node limit', async () => {
    const requester = await cluster.requester(':memory:', { maxNodes: 2 })
    const [gone] = await cluster.volunteers(2, () => new Promise(() => {}))
    const id = await requester.submit(createCampaignSpec(1))
    const offers = new Set<string>()
    requester.onEvent((event) => {
      if (event.type === 'offer') offers.add(event.node)
    })
    await cluster.eventually(() => offers.size).toBe(2)
    const late = await cluster.volunteer()
    await cluster.time.sleep(10_000)
    expect(offers.has(late.id)).toBe(false)
    await gone!.worker.stop()
    await gone!.mesh.stop()
    await cluster.eventually(() => offers.has(late.id)).toBe(true)
    expect(requester.report(id).state).toBe('running')
  })

  it("CMP-4 announces a campaign early when its nodes' consents end, so that they can rejoin after renewal", async () => {
    let passed = 0
    const clock = { now: () => cluster.time.now(), monotonic: () => cluster.time.monotonic() + passed }
    const requester = await cluster.requester(':memory:', { clock })
    let announced = 0
    requester.mesh.subscribe(CAMPAIGN_TOPIC, () => announced++)
    let open: 'yes' | 'no' = 'yes'
    let renewed = false
    const gate = (own: ConsentGate): ConsentGate =>
      overrideMethods(own, {
        check: (id, question) => {
          if (open === 'no') throw new AskeeError('consent/expired', 'it has just ended')
          return own.check(id, question)
        },
      })
    const task = (request: ExecutionRequest): TaskResult | Promise<TaskResult> =>
      renewed ? honestTask(request) : new Promise(() => {})
    const volunteers: Volunteer[] = []
    for (let i = 0; i < 3; i++) volunteers.push(await cluster.volunteer(task, { gate }))
    const id = await requester.submit(createCampaignSpec(1))
    await cluster
      .eventually(() => volunteers.every(({ worker }) => worker.status().leases.length === 1))
      .toBe(true)
    passed = 180_000
    const before = announced
    // The next one is due a minute later.
    await cluster.eventually(() => announced).toBeGreaterThan(before)
    open = 'no'
    await cluster
      .eventually(() => volunteers.every(({ worker }) => worker.status().leases.length === 0))
      .toBe(true)
    open = 'yes'
    renewed = true
    expect((await requester.wait(id)).tasks[0]?.reason).toBeNull()
  })

  it('CON-1 refuses an offer whose token was issued for another node', async () => {
    const requester = await cluster.requester()
    const volunteer = await cluster.volunteer()
    const id = await requester.submit(createCampaignSpec(1))
    const { mesh } = await startUnknownPeer()
    const capabilities = { engine: 'v8', tier: 'process', slots: 1, queue: 4, memoryBytes: 1e9 }
    const offer = (token: string): Promise<unknown> =>
      mesh.request(
        cluster.requesterIdentity.id,
        COMPUTE_PROTOCOL_IDS.offer,
        encode({ ...OFFER_HEAD, campaign: id, token, capabilities }),
      )
    expect(await refusal(offer('a.b.c'))).toMatch(/^consent\//)
    expect(await refusal(offer(volunteer.token))).toBe('consent/subject')
  })
})

describe('protocol message validation', () => {
  it("CMP-1 refuses an assignment from any node but the manifest's signer", async () => {
    const volunteer = await cluster.volunteer()
    const requester = await cluster.node(cluster.requesterIdentity)
    const { mesh, identity } = await startUnknownPeer()
    const ask = async (from: Mesh, manifest: Uint8Array): Promise<unknown> => {
      const body = assignment(manifest, volunteer.consent)
      const answer = await from.request(volunteer.id, COMPUTE_PROTOCOL_IDS.assign, body)
      const { accepted, refused } = decode(answer, assignmentResponseSchema, 10_000)
      return accepted.length > 0 ? 'accepted' : refused[0]?.code
    }
    expect(await ask(mesh, manifestOf(cluster.requesterIdentity))).toBe('compute/not-requester')
    expect(await ask(mesh, manifestOf(identity))).toBe('consent/audience')
    expect(await ask(requester, manifestOf(cluster.requesterIdentity))).toBe('accepted')
  })

  it('CMP-1 refuses a campaign whose creation time is in the future', async () => {
    const volunteer = await cluster.volunteer()
    const requester = await cluster.node(cluster.requesterIdentity)
    const answerTo = async (manifest: Uint8Array, lease: string): Promise<unknown> => {
      const body = assignment(manifest, volunteer.consent, lease)
      return decode(
        await requester.request(volunteer.id, COMPUTE_PROTOCOL_IDS.assign, body),
        assignmentResponseSchema,
        10_000,
      )
    }
    const rules = cluster.topics.get(CAMPAIGN_TOPIC)!
    const from = cluster.requesterIdentity.id
    const soon = manifestOf(cluster.requesterIdentity, cluster.time.now() + 240_000)
    const far = manifestOf(cluster.requesterIdentity, cluster.time.now() + 310_000)
    expect(await rules.validate({ from, body: soon })).toBe('accept')
    expect(await rules.validate({ from, body: far })).toBe('ignore')
    expect(await answerTo(far, '0a'.repeat(16))).toMatchObject({ refused: [{ code: 'compute/future' }] })
    expect(await answerTo(soon, '0b'.repeat(16))).toMatchObject({ accepted: ['0b'.repeat(16)] })
  })

  it("CMP-1 refuses offers while the requester's clock is set back to before the campaign's creation", async () => {
    let behind = 0
    const clock = { now: () => cluster.time.now() - behind, monotonic: () => cluster.time.monotonic() }
    const requester = await cluster.requester(':memory:', { clock })
    const volunteer = await cluster.volunteer(honestTask, { init: { offerJitter: 1e9 } })
    const id = await requester.submit(createCampaignSpec(1))
    behind = 600_000
    const capabilities = { engine: 'v8', tier: 'process', slots: 1, queue: 4, memoryBytes: 1e9 }
    const offer = encode({ ...OFFER_HEAD, campaign: id, token: volunteer.token, capabilities })
    const to = cluster.requesterIdentity.id
    expect(await refusal(volunteer.mesh.request(to, COMPUTE_PROTOCOL_IDS.offer, offer))).toBe(
      'compute/future',
    )
  })

  it('CMP-3 reveals a committed result only to its requester', async () => {
    const volunteer = await cluster.volunteer()
    const requester = await cluster.requester()
    const id = await requester.submit(createCampaignSpec(1))
    await cluster.volunteers(1, () => new Promise(() => {}))
    await cluster.volunteers(1, () => new Promise(() => {}))
    await cluster.eventually(() => volunteer.worker.status().leases[0]?.state).toBe('committed')
    const lease = volunteer.worker.status().leases[0]!.lease
    const { mesh } = await startUnknownPeer()
    const question = encode({ v: 1, campaign: id, leases: [lease] })
    const asked = refusal(mesh.request(volunteer.id, COMPUTE_PROTOCOL_IDS.reveal, question))
    expect(await asked).toBe('compute/no-lease')
  })

  it('CMP-9 returns no result for an input that does not match its digest', async () => {
    const volunteer = await cluster.volunteer()
    const requester = await cluster.node(cluster.requesterIdentity, cluster.blocks)
    const manifest = manifestOf(cluster.requesterIdentity)
    const lease = 'cd'.repeat(16)
    const input = digestOf(Uint8Array.of(1))
    const leases = [{ lease, task: 0, input, bytes: Uint8Array.of(2), expiresIn: 1000 }]
    await requester.request(
      volunteer.id,
      COMPUTE_PROTOCOL_IDS.assign,
      encode({ v: 1, manifest, consent: volunteer.consent, leases }),
    )
    await cluster.eventually(() => volunteer.worker.status().failed).toBe(1)
    expect(volunteer.worker.status().completed).toBe(0)
  })
})

describe('handling of invalid messages', () => {
  it('NET-5 refuses malformed messages on every protocol with an error code', async () => {
    const requester = await cluster.requester()
    const volunteer = await cluster.volunteer(() => new Promise(() => {}))
    await cluster.volunteers(2, () => new Promise(() => {}))
    const id = await requester.submit(createCampaignSpec(1))
    await cluster.eventually(() => volunteer.worker.status().leases.length).toBe(1)
    const { mesh } = await startUnknownPeer()
    const bodies = [
      new Uint8Array(),
      Uint8Array.of(0xff, 0xff),
      encode({}),
      encode({ v: 2, campaign: id }),
      encode({ v: 1, campaign: id, leases: ['x'], failed: [], document: new Uint8Array(9) }),
      cluster.random.bytes(200),
    ]
    for (const [name, protocol] of Object.entries(COMPUTE_PROTOCOL_IDS)) {
      const ofWorker = /(assign|chunks)$|^(recall|reveal|settle|trace|claims|admissionNotice|prefetch)$/i
      const to = ofWorker.test(name) ? volunteer.id : cluster.requesterIdentity.id
      // Messages from an unknown peer are not even decoded.
      const open = ['offer', 'paused', 'applyForStanding', 'assign', 'resumeAssign'].includes(name)
      const expected = open ? /^codec\// : /^compute\/(not-registered|no-lease|not-offered)$/
      for (const body of bodies) expect(await refusal(mesh.request(to, protocol, body))).toMatch(expected)
      // Software claims are requested only during an offer, and chunks only from a node with shared data.
      if (open || name === 'claims' || /chunks$/i.test(name)) continue
      // Known peers get a specific error.
      const from = to === volunteer.id ? requester.mesh : volunteer.mesh
      for (const body of bodies) expect(await refusal(from.request(to, protocol, body))).toMatch(/^codec\//)
    }
    expect(volunteer.worker.status().leases).toHaveLength(1)
    expect(requester.report(id).tasks[0]?.state).toBe('running')
  })

  it('NET-5 rate-limits a flood of requests', async () => {
    await cluster.requester()
    const { mesh } = await startUnknownPeer()
    const flood = Array.from({ length: PROTOCOL_LIMITS.offer.burst + 50 }, () =>
      refusal(mesh.request(cluster.requesterIdentity.id, COMPUTE_PROTOCOL_IDS.offer, encode({}))),
    )
    expect(await Promise.all(flood)).toContain('mesh/rate-limited')
  })

  it('NET-5 refuses commitments and heartbeats until their sender has registered', async () => {
    const requester = await cluster.requester()
    const id = await requester.submit(createCampaignSpec(1))
    const { mesh } = await startUnknownPeer()
    const to = cluster.requesterIdentity.id as NodeId
    const lease = toHex(cluster.random.bytes(16))
    const commit = encode({ v: 1, campaign: id, document: null, failed: [{ lease, code: 'fault/engine' }] })
    expect(await refusal(mesh.request(to, COMPUTE_PROTOCOL_IDS.commit, commit))).toBe(
      'compute/not-registered',
    )
    const beat = encode({ v: 1, campaigns: [{ campaign: id, leases: [lease] }] })
    expect(await refusal(mesh.request(to, COMPUTE_PROTOCOL_IDS.heartbeat, beat))).toBe(
      'compute/not-registered',
    )
    const node = await cluster.volunteer()
    await cluster.eventually(() => requester.report(id).volunteers.ready).toBe(1)
    expect(await refusal(node.mesh.request(to, COMPUTE_PROTOCOL_IDS.commit, commit))).not.toBe(
      'compute/not-registered',
    )
    const answer = decode(
      await node.mesh.request(to, COMPUTE_PROTOCOL_IDS.heartbeat, beat),
      leasesToDropSchema,
      1000,
    )
    expect(answer.drop).toEqual([lease])
  })

  it('NET-5 refuses a large assignment without decoding it if the worker made no offer to the sender', async () => {
    const volunteer = await cluster.volunteer()
    const { mesh } = await startUnknownPeer()
    const body = cluster.random.bytes(17 * 1024)
    expect(await refusal(mesh.request(volunteer.id, COMPUTE_PROTOCOL_IDS.assign, body))).toBe(
      'compute/not-offered',
    )
  })

  it("CMP-4 drops a worker's leases when the requester no longer knows the worker", async () => {
    const volunteer = await cluster.volunteer(() => new Promise(() => {}))
    const mesh = await cluster.node(cluster.requesterIdentity)
    const body = assignment(manifestOf(cluster.requesterIdentity), volunteer.consent)
    const forgetful = {
      maxRequestBytes: 1e6,
      maxResponseBytes: 1e6,
      ratePerSecond: 99,
      burst: 99,
      concurrency: 9,
    }
    mesh.handle(COMPUTE_PROTOCOL_IDS.pacedHeartbeat, forgetful, async () => {
      throw new AskeeError('compute/not-registered', 'who are you?')
    })
    await mesh.request(volunteer.id, COMPUTE_PROTOCOL_IDS.assign, body)
    expect(volunteer.worker.status().leases).toHaveLength(1)
    await cluster.eventually(() => volunteer.worker.status().leases).toEqual([])
  })
})
