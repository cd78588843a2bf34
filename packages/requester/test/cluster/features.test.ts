import {
  PROTOCOL_FEATURES,
  RECENT_RELEASE_FLAG,
  RELEASE_PROBE_PROTOCOL,
} from '@askee/compute-protocol/features'
import {
  chooseManifestVersion,
  requiredFeatures,
  signManifest,
  verifyManifest,
} from '@askee/compute-protocol/manifest'
import { offerSchema } from '@askee/compute-protocol/messages'
import { COMPUTE_PROTOCOL_IDS, PROTOCOL_LIMITS } from '@askee/compute-protocol/names'
import {
  CAMPAIGN_TOPIC,
  CAMPAIGN_TOPIC_V2,
  createCampaignTopicRules,
  topicForManifest,
} from '@askee/compute-protocol/topic'
import { decode, encode, type Mesh } from '@askee/core'
import { overrideMethods, seededRandom, VirtualTime } from '@askee/core/testing'
import { createIdentity, signDocument } from '@askee/keys'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { createRequester } from '../../src/requester.ts'
import { Cluster, createCampaignSpec } from './support/cluster.ts'

/** Wraps a worker's mesh so that its offers list other features. */
const listing =
  (change: (features: string[]) => string[]) =>
  (mesh: Mesh): Mesh =>
    overrideMethods(mesh, {
      request: (to, protocol, body, options) => {
        if (protocol !== COMPUTE_PROTOCOL_IDS.offer) return mesh.request(to, protocol, body, options)
        const offer = decode(body, offerSchema, 100_000)
        return mesh.request(to, protocol, encode({ ...offer, features: change(offer.features) }), options)
      },
    })
const without = (...names: string[]) => listing((all) => all.filter((name) => !names.includes(name)))
/** Wraps a requester's mesh so that its responses to offers list these features. */
const respondingWith =
  (features: readonly string[]) =>
  (mesh: Mesh): Mesh =>
    overrideMethods(mesh, {
      handle: (protocol, limits, handler) =>
        mesh.handle(protocol, limits, async (request) => {
          const response = await handler(request)
          return protocol === COMPUTE_PROTOCOL_IDS.offer ? encode({ features }) : response
        }),
    })

let cluster: Cluster
afterEach(() => cluster?.stop())

describe('protocol features', () => {
  it.for([
    ['lacks a required feature', '9.0.0', without('disk-full', RECENT_RELEASE_FLAG)],
    ['has all features, but states an unsupported version', '0.6.9', without(RECENT_RELEASE_FLAG)],
  ] as const)(
    'CMP-10 GOV-10 both sides see why a worker that %s gets no work',
    async ([, version, wrapMesh]) => {
      cluster = new Cluster()
      const requester = await cluster.requester()
      const errors: unknown[] = []
      const onOffer = (_: unknown, error?: unknown): void => void (error && errors.push(error))
      const { worker } = await cluster.volunteer(undefined, { wrapMesh, init: { version }, onOffer })
      await requester.submit(createCampaignSpec(1, { f: 0 }))
      await cluster.eventually(() => errors[0]).toMatchObject({ details: { code: 'compute/needs' } })
      expect(requester.list()[0]).toMatchObject({
        volunteers: { ready: 0 },
        problems: [{ code: 'compute/needs' }],
      })
      expect(worker.status().leases).toEqual([])
    },
  )

  it('CMP-10 a worker that registered before it became unsupported gets no further work', async () => {
    cluster = new Cluster()
    const requester = await cluster.requester()
    let missing = ''
    const wrapMesh = listing((all) => all.filter((name) => name !== missing))
    await cluster.volunteer(undefined, { wrapMesh })
    // The second replica never comes, so the campaign stays open.
    const id = await requester.submit(createCampaignSpec(1, { f: 1, deadline: 3_600_000 }))
    await cluster.eventually(() => requester.report(id).volunteers.ready).toBe(1)
    missing = 'disk-full'
    await cluster.time.sleep(30 * 60_000)
    expect(requester.report(id).volunteers.ready).toBe(0)
  })

  it.for([
    ['of 0.7.0', without(RECENT_RELEASE_FLAG)],
    ['with unknown features', listing((all) => [...all, 'from-the-future'])],
  ] as const)('CMP-10 a requester accepts a worker %s', async ([, wrapMesh]) => {
    cluster = new Cluster()
    const requester = await cluster.requester()
    await cluster.volunteer(undefined, { wrapMesh, init: { version: '0.7.0' } })
    const { tasks } = await requester.wait(await requester.submit(createCampaignSpec(1, { f: 0 })))
    expect(tasks[0]?.state).toBe('accepted')
  })

  it('CMP-10 a worker accepts a requester of 0.7.0, and probes it once', async () => {
    cluster = new Cluster()
    const requester = await cluster.requester(':memory:', {}, respondingWith(PROTOCOL_FEATURES))
    const probed = vi.fn(async () => new Uint8Array())
    requester.mesh.handle(RELEASE_PROBE_PROTOCOL, PROTOCOL_LIMITS.claims, probed)
    await cluster.volunteer()
    for (const count of [1, 2]) {
      const { tasks } = await requester.wait(await requester.submit(createCampaignSpec(count, { f: 0 })))
      expect(tasks[0]?.state).toBe('accepted')
    }
    expect(probed).toHaveBeenCalledOnce()
  })

  it.for([
    ['outdated', 'compute/project-outdated'],
    ['starting', 'mesh/unsupported-protocol'],
  ] as const)(
    'GOV-10 a worker reports a project that takes no application and is %s with %s',
    async ([state, code]) => {
      cluster = new Cluster()
      const mesh = await cluster.node(cluster.requesterIdentity)
      if (state === 'starting')
        mesh.handle(RELEASE_PROBE_PROTOCOL, PROTOCOL_LIMITS.claims, async () => new Uint8Array())
      const errors: unknown[] = []
      await cluster.volunteer(undefined, {
        asksForCampaigns: true,
        onOffer: (_, error) => void errors.push(error),
      })
      await cluster.eventually(() => errors.slice(0, 2)).toMatchObject([{ code }, { code }])
    },
  )

  it.for([
    ['lacks a required feature', PROTOCOL_FEATURES.filter((name) => name !== 'disk-full')],
    ['has all features, but is older than 0.7.0', PROTOCOL_FEATURES],
  ] as const)('CMP-10 GOV-10 both sides see why a requester that %s gets no work', async ([, features]) => {
    cluster = new Cluster()
    const requester = await cluster.requester(':memory:', {}, respondingWith(features))
    const errors: unknown[] = []
    await cluster.volunteer(undefined, { onOffer: (_, error) => void (error && errors.push(error)) })
    // A first assignment may overtake the response that lists the features, so there are more tasks than it holds.
    const id = await requester.submit(createCampaignSpec(200, { f: 0 }))
    const code = 'compute/project-outdated'
    await cluster.eventually(() => requester.waits(id).problems).toMatchObject([{ code }])
    expect(errors[0]).toMatchObject({
      code,
      message: expect.stringContaining('ask its researcher to update'),
    })
    expect(requester.list()[0]?.state).toBe('running')
  })

  it('CMP-10 a requester that has not started postpones offers, so that 0.7.0 keeps to their protocol', async () => {
    cluster = new Cluster()
    const mesh = await cluster.node(cluster.requesterIdentity)
    const requester = createRequester({ mesh } as never, {} as never)
    const { mesh: asking } = await cluster.volunteer()
    const offering = asking.request(mesh.self, COMPUTE_PROTOCOL_IDS.offer, new Uint8Array())
    await expect(offering).rejects.toMatchObject({ details: { code: 'compute/stopped' } })
    await requester.stop()
  })
})

describe('campaigns that need a feature', () => {
  const time = new VirtualTime()
  const random = seededRandom(1)
  const identity = createIdentity(random)
  const manifest = (version: object, more: object = {}) => {
    const now = time.now()
    const { purpose, kind, resources, f, minReputation } = createCampaignSpec(1)
    const digest = '00'.repeat(32)
    return {
      ...{ requester: identity.id, purpose, kind, module: digest, inputs: digest, count: 1, resources, f },
      ...{ created: now, deadline: now + 60_000, minReputation, nonce: random.bytes(16) },
      ...version,
      ...more,
    }
  }
  const signed = (value: object): Uint8Array => signDocument(identity, 'askee/campaign/1', value)
  const verdict = async (topic: typeof CAMPAIGN_TOPIC, body: Uint8Array): Promise<string> => {
    try {
      return await createCampaignTopicRules(time).get(topic)!.validate({ from: identity.id, body })
    } catch {
      return 'reject'
    }
  }

  it('CMP-1 use the lowest manifest version that can express their needs', () => {
    expect(chooseManifestVersion('any', [])).toEqual({ v: 1 })
    expect(chooseManifestVersion('diverse', [])).toEqual({ v: 2, engines: 'diverse' })
    const needing = chooseManifestVersion('any', ['large' as never])
    expect(needing).toEqual({ v: 3, engines: 'any', needs: ['large'] })
    expect([{ v: 1 }, { v: 2 }, needing].map(topicForManifest)).toEqual([
      CAMPAIGN_TOPIC,
      CAMPAIGN_TOPIC,
      CAMPAIGN_TOPIC_V2,
    ])
  })

  it('NET-3 are gossiped on a separate topic, where even nodes without the feature forward them', async () => {
    const newer = signed(manifest({ v: 7, needs: ['from-the-future'] }, { shape: 'unknown here' }))
    expect(await verdict(CAMPAIGN_TOPIC_V2, newer)).toBe('accept')
    expect(await verdict(CAMPAIGN_TOPIC, newer)).toBe('reject')
    expect(await verdict(CAMPAIGN_TOPIC_V2, signed(manifest({ v: 1 })))).toBe('reject')
    expect(() => verifyManifest(newer)).toThrow(/needs a newer version of Askee.*from-the-future/)
  })

  it('CMP-1 do not include campaigns with a version 1 manifest', () => {
    const { bytes } = signManifest(identity, manifest({ v: 1 }) as never)
    expect(requiredFeatures(verifyManifest(bytes).manifest)).toEqual([])
  })
})
