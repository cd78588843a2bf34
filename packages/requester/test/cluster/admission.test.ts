import { invitationKeyOf, proveInvitation } from '@askee/compute-protocol/admission'
import { PROTOCOL_FEATURES } from '@askee/compute-protocol/features'
import { signImageAccessTicket } from '@askee/compute-protocol/image-sources'
import { MAX_LISTED_CAMPAIGNS } from '@askee/compute-protocol/messages'
import { COMPUTE_PROTOCOL_IDS } from '@askee/compute-protocol/names'
import { readChunkDigests } from '@askee/compute-protocol/shared-image'
import { CAMPAIGN_TOPIC, CAMPAIGN_TOPIC_V2 } from '@askee/compute-protocol/topic'
import { type CampaignId, type Digest, digestOf, encode, type Mesh, utf8 } from '@askee/core'
import { overrideMethods } from '@askee/core/testing'
import { HOUR, MINUTE } from '@askee/core/units'
import { createIdentity } from '@askee/keys'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import type { WorkerCredentials } from '../../../worker/src/components.ts'
import type { CampaignSpec, PrivateInvitation, Requester } from '../../src/api.ts'
import { encodeInputList } from '../../src/campaigns/campaign.ts'
import { storeImage } from '../../src/transfers/shared-image.ts'
import { Cluster, createCampaignSpec, expectFinished, type Volunteer } from './support/cluster.ts'
import {
  createCheatingTask,
  createFunctionExecutor,
  EMPTY_MODULE,
  honestTask,
  neverEndingTask,
} from './support/function-executor.ts'
import { getRefusalCode } from './support/refusals.ts'

const SECRET = 'ABCDEFGHIJKLMNOPQRSTUVWXYZ'
const OTHER_SECRET = 'ZYXWVUTSRQPONMLKJIHGFEDCBA'

let cluster: Cluster
beforeEach(() => {
  cluster = new Cluster()
})
afterEach(() => cluster.stop())

function invite({ admission }: Requester, invitation: Partial<PrivateInvitation> = {}): void {
  const until = cluster.time.now() + HOUR
  admission.addInvitation({
    id: 'first',
    secret: SECRET,
    until,
    maxMachines: null,
    isOwn: false,
    ...invitation,
  })
}

async function invitingRequester(invitation?: Partial<PrivateInvitation>, journal?: string) {
  const requester = await cluster.requester(journal)
  requester.admission.setPolicy({ mode: 'invited' })
  invite(requester, invitation)
  return requester
}

function join(
  credentials: Partial<WorkerCredentials> = {},
  task = honestTask,
  wrapMesh = (mesh: Mesh) => mesh,
) {
  const options = { asksForCampaigns: true, guardsBlocks: true, credentials: () => credentials, wrapMesh }
  return cluster.volunteer(task, options)
}

const statusOf = ({ worker }: Volunteer) =>
  cluster.eventually(() => worker.admissionOf(cluster.requesterIdentity.id))
const submit = (requester: Requester, spec?: Partial<CampaignSpec>) =>
  requester.submit(createCampaignSpec(2, { f: 0, ...spec }))

describe('a private invitation', () => {
  it('CMP-16 admits its holder, and no other volunteer', async () => {
    const requester = await invitingRequester()
    const [unknown, guessing] = [await join(), await join({ secrets: [OTHER_SECRET] })]
    const id = await submit(requester)
    for (const one of [unknown, guessing]) await statusOf(one).toBe('invitation-needed')
    const holder = await join({ secrets: [SECRET] })
    await expectFinished(requester, id)
    expect([unknown, guessing, holder].map(({ worker }) => worker.status().completed)).toEqual([0, 0, 2])
  })

  it('CMP-16 admits a hundred machines, and gives the next one the reason', async () => {
    const requester = await invitingRequester({ maxMachines: 100 })
    const hundred: Volunteer[] = []
    while (hundred.length < 100) hundred.push(await join({ secrets: [SECRET] }))
    for (const one of hundred) await statusOf(one).toBe('admitted')
    await statusOf(await join({ secrets: [SECRET] })).toBe('invitation-full')
    expect(requester.admission.invitations()).toMatchObject([{ machines: 100 }])
  })

  it.each([
    ['is withdrawn', async ({ admission }: Requester) => admission.withdrawInvitation('first')],
    ['has expired', () => cluster.time.sleep(MINUTE)],
  ])('CMP-16 admits no new machine once it %s, and keeps those that joined', async (_, end) => {
    const requester = await invitingRequester({ until: cluster.time.now() + MINUTE })
    const early = await join({ secrets: [SECRET] })
    await statusOf(early).toBe('admitted')
    await end(requester)
    await statusOf(await join({ secrets: [SECRET] })).toBe('invitation-ended')
    await expectFinished(requester, await submit(requester))
    expect(early.worker.status().completed).toBe(2)
  })

  it('CMP-16 readmits a removed machine only if it is newer than the removal, and never a blocked one', async () => {
    const requester = await invitingRequester()
    const secrets = [SECRET]
    const [removed, blocked] = [await join({ secrets }), await join({ secrets })]
    for (const one of [removed, blocked]) await statusOf(one).toBe('admitted')
    requester.admission.change(removed.id, { decision: 'removed' })
    requester.admission.change(blocked.id, { decision: 'blocked' })
    await statusOf(removed).toBe('removed')
    invite(requester, { id: 'second', secret: OTHER_SECRET })
    secrets.push(OTHER_SECRET)
    await statusOf(removed).toBe('admitted')
    await statusOf(blocked).toBe('blocked')
  })

  it('CMP-17 marks its machines as the researcher’s own, except while they are removed', async () => {
    const { admission } = await invitingRequester({ isOwn: true })
    const one = await join({ secrets: [SECRET] })
    await cluster.eventually(() => admission.isOwn(one.id)).toBe(true)
    admission.change(one.id, { decision: 'removed' })
    expect(admission.isOwn(one.id)).toBe(false)
    admission.change(one.id, { decision: 'approved' })
    expect(admission.isOwn(one.id)).toBe(true)
  })

  it('CMP-17 lets no single result stand once an own machine is removed', async () => {
    const checkExecutor = createFunctionExecutor(honestTask)
    const requester = await cluster.requester(':memory:', { checkExecutor })
    invite(requester, { isOwn: true })
    let runs = 0
    const intruder = await join({ secrets: [SECRET] }, (request) =>
      (runs++ === 0 ? createCheatingTask(0) : neverEndingTask)(request),
    )
    await cluster.eventually(() => requester.admission.isOwn(intruder.id)).toBe(true)
    const id = await submit(requester, { f: 1, assurance: 'audited' })
    await cluster.eventually(() => requester.list()[0]?.accepted).toBe(1)
    requester.admission.change(intruder.id, { decision: 'removed' })
    await cluster.eventually(() => requester.list()[0]?.accepted).toBe(0)
    await join({ secrets: [SECRET] })
    await expectFinished(requester, id)
    const { confidence } = await requester.overview(id)
    expect(confidence?.corrected).toHaveLength(1)
  })
})

describe('approval', () => {
  it('CMP-16 lets a volunteer wait under its name, and work once it is approved', async () => {
    const requester = await cluster.requester()
    requester.admission.setPolicy({ mode: 'approved' })
    const id = await submit(requester)
    const one = await join({ name: 'bench 3' })
    await statusOf(one).toBe('waiting')
    expect(requester.admission.members()).toMatchObject([
      { node: one.id, name: 'bench 3', status: 'waiting' },
    ])
    requester.admission.change(one.id, { decision: 'approved' })
    await expectFinished(requester, id)
  })

  it('CMP-16 applies to one job of an open project, and to that job’s later campaigns', async () => {
    const [requester, one] = [await cluster.requester(), await join()]
    const first = await submit(requester, { admission: 'approved' })
    const later = await submit(requester, { job: { id: first } })
    await expectFinished(requester, await submit(requester))
    await statusOf(one).toBe('waiting')
    expect([first, later].map((id) => requester.report(id).volunteers.ready)).toEqual([0, 0])
  })

  it('CMP-16 survives a restart with the mode, blocks, labels and an invitation’s count', async () => {
    const before = await invitingRequester({ maxMachines: 1 }, 'journal')
    const [member, approved, blocked] = [await join({ secrets: [SECRET] }), await join(), await join()]
    await statusOf(member).toBe('admitted')
    before.admission.change(approved.id, { decision: 'approved', label: 'desk' })
    before.admission.change(blocked.id, { decision: 'blocked' })
    await before.stop()
    await before.mesh.stop()
    const { admission } = await cluster.requester('journal')
    await statusOf(await join({ secrets: [SECRET] })).toBe('invitation-full')
    expect([member, approved, blocked].map(({ id }) => admission.statusOf(id))).toEqual([
      'admitted',
      'admitted',
      'blocked',
    ])
    expect(admission.members().find(({ node }) => node === approved.id)?.label).toBe('desk')
  })
})

describe('a change during a campaign', () => {
  it('CMP-16 ends a removed volunteer’s tasks without blame, and lets it work again once approved', async () => {
    const [requester, one] = [await cluster.requester(), await join({}, neverEndingTask)]
    const reasons = new Set<string>()
    requester.onEvent((event) => event.type === 'lease-lost' && reasons.add(event.reason))
    await submit(requester)
    const leases = () => cluster.eventually(() => one.worker.status().leases.length, 3000)
    await leases().toBe(2)
    requester.admission.change(one.id, { decision: 'removed' })
    expect(requester.mayFetch(one.id, digestOf(EMPTY_MODULE))).toBe(false)
    await leases().toBe(0)
    expect([...reasons]).toEqual(['consent/not-admitted'])
    requester.admission.change(one.id, { decision: 'approved' })
    await leases().toBe(2)
  })

  it('CMP-16 stops all volunteers that a new mode does not admit', async () => {
    const [requester, one] = [await cluster.requester(), await join({}, neverEndingTask)]
    await submit(requester)
    await cluster.eventually(() => one.worker.status().leases.length).toBe(2)
    requester.admission.setPolicy({ mode: 'invited' })
    await cluster.eventually(() => one.worker.status().leases.length, 3000).toBe(0)
    await statusOf(one).toBe('invitation-needed')
  })
})

describe('a node that is not admitted', () => {
  const INPUTS = [utf8('a confidential input'), new Uint8Array(20_000).fill(7)]

  /** Starts a private campaign with shared data, which a member holds and works on. */
  async function startPrivateJob() {
    const requester = await invitingRequester()
    const gossip: Uint8Array[] = []
    const listener = await cluster.node(createIdentity(cluster.random))
    for (const topic of [CAMPAIGN_TOPIC, CAMPAIGN_TOPIC_V2])
      listener.subscribe(topic, ({ body }) => gossip.push(body))
    const member = await join({ secrets: [SECRET] }, neverEndingTask)
    const data = utf8('confidential shared data')
    const pieces = (async function* () {
      yield data
    })()
    const shared = await storeImage(cluster.blocks, { length: data.length, pieces }, 1e9)
    const id = await submit(requester, { inputs: INPUTS, shared, f: 1 })
    await untilRunning(member)
    const inputs = INPUTS.map((input) => digestOf(input))
    const chunks = await readChunkDigests(cluster.blocks, shared)
    const blocks = [
      digestOf(EMPTY_MODULE),
      digestOf(encodeInputList(inputs)),
      ...inputs,
      shared.digest,
      ...chunks,
    ]
    return { requester, member, id, blocks, chunk: chunks[0] as Digest, gossip }
  }
  type Job = Awaited<ReturnType<typeof startPrivateJob>>

  const untilRunning = ({ worker }: Volunteer) =>
    cluster.eventually(() => worker.status().leases[0]?.state).toBe('running')

  /** A ticket as the requester signs it for a member. */
  const ticketFor = ({ id }: Volunteer, campaign: CampaignId): Uint8Array =>
    signImageAccessTicket(cluster.requesterIdentity, {
      campaign,
      node: id,
      expires: Math.floor(cluster.time.now() + MINUTE),
    })

  /** A well-formed request for each protocol. The type check fails when a new protocol has none. */
  function requestsOf(job: Job, { token, consent }: Volunteer, application: object, ticket: Uint8Array) {
    const { id: campaign, member } = job
    const lease = member.worker.status().leases[0]?.lease
    const capabilities = { engine: 'v8', tier: 'contained', slots: 1, queue: 2, memoryBytes: 2 ** 30 }
    const offer = { campaign, token, capabilities }
    const campaigns = [{ campaign, leases: [lease] }]
    const progress = { v: 1, campaign, lease, cpuTime: 1, fuel: 1, checkpoint: null }
    const assign = { manifest: job.gossip[0], consent, leases: [] }
    const leases = { v: 1, campaign, leases: [lease] }
    return {
      applyForStanding: {
        v: 3,
        personality: null,
        instance: '',
        isStopped: false,
        name: null,
        invitations: [],
        certificate: null,
        ...application,
      },
      offer: { ...offer, v: 2, features: [...PROTOCOL_FEATURES] },
      paused: { v: 1, campaign, token },
      heartbeat: { v: 1, campaigns },
      pacedHeartbeat: { v: 2, campaigns, frozen: [] },
      bufferedHeartbeat: { v: 3, campaigns, frozen: [], waiting: [], isPaused: false },
      progress,
      handover: progress,
      lostWork: { v: 1, campaign, task: 0, kind: 'progress-lost', code: 'compute/internal', cpuTime: 1 },
      commit: { v: 1, campaign, document: null, failed: [] },
      directedSources: { v: 1, campaign, missing: 1 },
      programSources: { v: 1, campaign, missing: 1 },
      campaignStatus: { v: 1, campaign },
      chunks: { v: 1, ticket },
      programChunks: { v: 1, ticket },
      assign: { v: 1, ...assign },
      resumeAssign: { v: 3, ...assign },
      prefetch: { v: 1, manifest: job.gossip[0], consent },
      recall: leases,
      reveal: leases,
      settle: { v: 1, document: ticket },
      trace: { v: 1, campaign, lease, input: null, at: [1], state: true },
      claims: { v: 1, challenge: new Uint8Array(32) },
      admissionNotice: { v: 1, tickets: { campaign, nodes: [member.id], until: Number.MAX_SAFE_INTEGER } },
    } satisfies Record<keyof typeof COMPUTE_PROTOCOL_IDS, object>
  }

  /** Each returns a node that has a valid consent and knows the campaign's id and digests, with what else it presents. */
  const OUTSIDERS: Record<
    string,
    (job: Job) => Promise<{ node: Volunteer; application?: object; ticket?: Uint8Array }>
  > = {
    'an unknown peer': async () => ({ node: await join() }),
    'a holder of a withdrawn invitation': async ({ requester }) => {
      requester.admission.withdrawInvitation('first')
      return { node: await join({ secrets: [SECRET] }) }
    },
    'a peer that replays a member’s proof': async ({ member }) => {
      const proof = proveInvitation(SECRET, cluster.requesterIdentity.id, member.id)
      return { node: await join(), application: { invitations: [{ key: invitationKeyOf(SECRET), proof }] } }
    },
    'a removed volunteer': async ({ requester, member, id, chunk }) => {
      const node = await join({ secrets: [SECRET] }, neverEndingTask)
      await untilRunning(node)
      const ticket = ticketFor(node, id)
      await node.mesh.request(member.id, COMPUTE_PROTOCOL_IDS.chunks, encode({ v: 1, ticket }))
      expect(member.worker.mayFetch(node.id, chunk)).toBe(true)
      requester.admission.change(node.id, { decision: 'removed' })
      await cluster.eventually(() => member.worker.mayFetch(node.id, chunk), 100).toBe(false)
      await cluster.eventually(() => node.worker.status().leases).toEqual([])
      return { node, ticket }
    },
  }

  it.each(Object.entries(OUTSIDERS))(
    'CMP-16 receives no byte of the job from any request as %s',
    async (_, create) => {
      const job = await startPrivateJob()
      const { requester, member, id, blocks, gossip } = job
      const { node, application = {}, ticket = ticketFor(member, id) } = await create(job)
      const holders = [cluster.requesterIdentity.id, member.id]
      const received = [...gossip]
      const answered: string[] = []
      for (const [name, request] of Object.entries(requestsOf(job, node, application, ticket))) {
        const protocol = COMPUTE_PROTOCOL_IDS[name as keyof typeof COMPUTE_PROTOCOL_IDS]
        for (const holder of holders) {
          const response = node.mesh.request(holder, protocol, encode(request))
          const refusal = await getRefusalCode(response)
          // A refusal for the request's form would prove nothing.
          expect(`${name}: ${refusal}`).not.toContain('codec/')
          if (refusal !== undefined) continue
          answered.push(name)
          received.push(await response)
        }
      }
      await cluster.time.sleep(3000)

      expect(answered).toEqual(expect.arrayContaining(['applyForStanding']))
      for (const name of ['offer', 'paused', 'directedSources', 'campaignStatus', 'chunks'])
        expect(answered).not.toContain(name)
      expect(gossip.length).toBeGreaterThan(0)
      const text = Buffer.concat(received).toString('latin1')
      for (const secret of ['tests', 'confidential', SECRET, id, ...blocks])
        expect(text).not.toContain(secret)
      for (const digest of blocks) {
        const fetching = node.mesh.getBlock(digest, { providers: holders, skipLocal: true })
        expect(await getRefusalCode(fetching)).toBe('mesh/not-found')
      }
      expect(node.worker.status().leases).toEqual([])
      expect(requester.report(id).volunteers.ready).toBe(1)
    },
  )

  it('CMP-16 cannot use its old ticket with a volunteer that joined after its removal', async () => {
    const { requester, member, id } = await startPrivateJob()
    const ticket = ticketFor(member, id)
    requester.admission.change(member.id, { decision: 'blocked' })
    const later = await join({ secrets: [SECRET] }, neverEndingTask)
    await untilRunning(later)
    const asking = member.mesh.request(later.id, COMPUTE_PROTOCOL_IDS.chunks, encode({ v: 1, ticket }))
    expect(await getRefusalCode(asking)).toBe('compute/not-offered')
  })

  it('CMP-16 finds no secret in what a holder sends', async () => {
    await invitingRequester()
    const sent: Uint8Array[] = []
    const record = (mesh: Mesh): Mesh =>
      overrideMethods(mesh, {
        request(to, protocol, body, options) {
          sent.push(body)
          return mesh.request(to, protocol, body, options)
        },
      })
    await statusOf(await join({ secrets: [SECRET] }, honestTask, record)).toBe('admitted')
    expect(Buffer.concat(sent).includes(SECRET)).toBe(false)
  })
})

/** Records in `steps` when a volunteer makes an offer, and when its application has succeeded. */
function recordSteps(steps: string[]): (mesh: Mesh) => Mesh {
  return (mesh) =>
    overrideMethods(mesh, {
      async request(to, protocol, ...rest) {
        if (protocol.includes('/offer')) steps.push('offering')
        const response = await mesh.request(to, protocol, ...rest)
        if (protocol === COMPUTE_PROTOCOL_IDS.applyForStanding) steps.push('applied')
        return response
      },
    })
}

it('PER-7 a volunteer presents its personality before it offers to work', async () => {
  const requester = await cluster.requester()
  const steps: string[] = []
  // Without jitter, the offer is due before the first regular application.
  await cluster.volunteer(honestTask, {
    init: { offerJitter: 0 },
    asksForCampaigns: true,
    credentials: () => ({ personality: utf8('personality') }),
    wrapMesh: recordSteps(steps),
  })
  await expectFinished(requester, await submit(requester))
  expect(steps.slice(0, 2)).toEqual(['applied', 'offering'])
})

describe('an application that the requester cannot store', () => {
  const applyToFullDisk = async (wrapMesh?: (mesh: Mesh) => Mesh) => {
    const requester = await invitingRequester({}, 'journal')
    cluster.disk.isFull = true
    const volunteer = await join(
      { secrets: [SECRET], personality: utf8('personality') },
      honestTask,
      wrapMesh,
    )
    await cluster.time.sleep(30 * MINUTE)
    cluster.disk.isFull = false
    return { requester, volunteer }
  }

  it('CMP-16 lists no volunteer, and is repeated every minute', async () => {
    const { requester, volunteer } = await applyToFullDisk()
    expect(requester.admission.members([volunteer.id])).toEqual([])
    await cluster.time.sleep(1.5 * MINUTE)
    expect(volunteer.worker.admissionOf(cluster.requesterIdentity.id)).toBe('admitted')
  })

  it('PER-7 is repeated before an offer to work', async () => {
    const steps: string[] = []
    const { requester } = await applyToFullDisk(recordSteps(steps))
    requester.admission.setPolicy({ mode: 'anyone' })
    await expectFinished(requester, await submit(requester))
    expect(steps.slice(0, 2)).toEqual(['applied', 'offering'])
  })
})

it('CMP-25 a volunteer finds a private job behind more waiting ones than a listing holds', async () => {
  const requester = await invitingRequester()
  for (let i = 0; i < 2 * MAX_LISTED_CAMPAIGNS; i++)
    await submit(requester, { purpose: `not agreed to ${i}` })
  const id = await submit(requester)
  await join({ secrets: [SECRET] })
  await cluster.time.until(() => requester.list([id])[0]?.state === 'finished')
})
