import {
  chooseManifestVersion,
  requiredFeatures,
  signManifest,
  verifyManifest,
} from '@askee/compute-protocol/manifest'
import { offerWithFeaturesSchema } from '@askee/compute-protocol/messages'
import { COMPUTE_PROTOCOL_IDS } from '@askee/compute-protocol/names'
import {
  CAMPAIGN_TOPIC,
  CAMPAIGN_TOPIC_V2,
  createCampaignTopicRules,
  topicForManifest,
} from '@askee/compute-protocol/topic'
import { decode, encode, type Mesh, type ProtocolName } from '@askee/core'
import { overrideMethods, seededRandom, VirtualTime } from '@askee/core/testing'
import { createIdentity, signDocument } from '@askee/keys'
import { afterEach, describe, expect, it } from 'vitest'
import { Cluster, createCampaignSpec } from './support/cluster.ts'

/** The protocols that the first release supports. */
const RELEASED: readonly ProtocolName[] = [
  '/askee/compute/offer/1',
  '/askee/compute/assign/1',
  '/askee/compute/heartbeat/1',
  '/askee/compute/commit/1',
  '/askee/compute/reveal/1',
  '/askee/compute/settle/1',
]

/** Wraps a mesh to serve only the first release's protocols, and records requests for any other. */
function asReleased(mesh: Mesh): Mesh {
  return overrideMethods(mesh, {
    handle: (protocol, limits, handler) =>
      RELEASED.includes(protocol) ? mesh.handle(protocol, limits, handler) : () => {},
  })
}

let cluster: Cluster
afterEach(() => cluster?.stop())

describe('protocol features', () => {
  it('CMP-10 a worker switches to the old offer protocol after a requester rejects the new one once', async () => {
    cluster = new Cluster()
    const requester = await cluster.requester(':memory:', {}, asReleased)
    const asked: string[] = []
    const noted = (mesh: Mesh): Mesh =>
      overrideMethods(mesh, {
        request: async (to, protocol, body, options) => {
          asked.push(protocol)
          // Meanwhile the campaign is announced again.
          if (protocol === COMPUTE_PROTOCOL_IDS.featuredOffer) await cluster.time.sleep(2000)
          return mesh.request(to, protocol, body, options)
        },
      })
    await cluster.volunteer(undefined, { wrapMesh: noted })
    for (let round = 0; round < 2; round++) {
      const { tasks } = await requester.wait(await requester.submit(createCampaignSpec(2, { f: 0 })))
      expect(tasks.map(({ state }) => state)).toEqual(['accepted', 'accepted'])
    }
    expect(asked.filter((protocol) => protocol === COMPUTE_PROTOCOL_IDS.featuredOffer)).toHaveLength(1)
    expect(asked.filter((protocol) => protocol === COMPUTE_PROTOCOL_IDS.offer).length).toBeGreaterThanOrEqual(
      2,
    )
  })

  it('CMP-10 a requester accepts unknown feature names from a newer worker', async () => {
    cluster = new Cluster()
    const requester = await cluster.requester()
    const newer = (mesh: Mesh): Mesh =>
      overrideMethods(mesh, {
        request: (to, protocol, body, options) => {
          if (protocol !== COMPUTE_PROTOCOL_IDS.featuredOffer)
            return mesh.request(to, protocol, body, options)
          const offer = decode(body, offerWithFeaturesSchema, 100_000)
          return mesh.request(to, protocol, encode({ ...offer, features: ['from-the-future'] }), options)
        },
      })
    await cluster.volunteer(undefined, { wrapMesh: newer })
    const { tasks } = await requester.wait(await requester.submit(createCampaignSpec(1, { f: 0 })))
    expect(tasks[0]?.state).toBe('accepted')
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
