import { COMPUTE_PROTOCOL_IDS } from '@askee/compute-protocol/names'
import { IMAGE_CHUNK_BYTES, readChunkDigests } from '@askee/compute-protocol/shared-image'
import { createCampaignTopicRules } from '@askee/compute-protocol/topic'
import { createConsentInventory, createRevocationStore, createTokenVerifier } from '@askee/consent'
import { grantForTest, testRegistry } from '@askee/consent/testing'
import {
  AskeeError,
  type BlockStore,
  type Digest,
  encode,
  type Mesh,
  type Milliseconds,
  type NodeId,
  silentLogger,
} from '@askee/core'
import {
  createMemoryBlockStore,
  createMemoryMeshNetwork,
  overrideMethods,
  seededRandom,
  VirtualTime,
} from '@askee/core/testing'
import { HOUR } from '@askee/core/units'
import { createIdentity } from '@askee/keys'
import type { Worker } from '../../../../worker/src/api.ts'
import { TokenBucket } from '../../../../worker/src/limits/token-bucket.ts'
import { createWorker } from '../../../../worker/src/worker.ts'
import { createRequester } from '../../../src/requester.ts'
import { storeImage } from '../../../src/transfers/shared-image.ts'
import { createCampaignSpec, TEST_PERMISSIONS } from './cluster.ts'
import { createFunctionExecutor } from './function-executor.ts'

/**
 * How a volunteer differs from an ordinary one.
 * - `isolated` reaches no other volunteer, and none reaches it.
 * - `lying` offers chunks, and fails to send them.
 * - `slow` takes 50 seconds to send a chunk.
 * - `withholding` offers no chunks.
 * - `vanishing` stops when it is about to receive its first chunk.
 */
export type CrowdRole = 'ordinary' | 'isolated' | 'lying' | 'slow' | 'withholding' | 'vanishing'

export interface SharedCrowdInit {
  readonly volunteers: number
  readonly chunks: number
  /** The role of the volunteer that asks for sources as number `arrival`, counted from 0. */
  readonly roleOf?: (arrival: number) => CrowdRole
}

export interface SharedCrowdResult {
  /** The bytes of shared data that the requester sent, divided by the data's size. */
  readonly copies: number
  /** How many volunteers, of those that stayed, did not get all of the data. */
  readonly unfinished: number
  /** The largest number of other volunteers that one volunteer contacted or was contacted by. */
  readonly maxPeers: number
  /** Virtual time from the campaign's submission until the last volunteer began its task. */
  readonly duration: Milliseconds
}

const UPLINK_BYTES_PER_SECOND = 100e6 / 8
const TIMEOUT: Milliseconds = HOUR / 2

interface Member {
  readonly worker: Worker
  readonly mesh: Mesh
  readonly peers: Set<NodeId>
  role?: CrowdRole
}

/**
 * Sends shared data to volunteers that all start at once. The requester and the workers are real, with real consents of
 * 10 Mbit/s. Time is virtual and the mesh is in memory. A chunk takes its time on the requester's uplink of 100 Mbit/s, or in the
 * consents of both volunteers, but its bytes are not copied. A task never ends.
 */
export async function runSharedCrowd(init: SharedCrowdInit): Promise<SharedCrowdResult> {
  const time = new VirtualTime()
  const ports = { clock: time, timers: time, random: seededRandom(1), logger: silentLogger }
  const network = createMemoryMeshNetwork(ports)
  const topics = createCampaignTopicRules(time)
  const identity = createIdentity(ports.random)
  const origin = createMemoryBlockStore()
  const length = init.chunks * IMAGE_CHUNK_BYTES
  const shared = await storeImage(origin, { length, pieces: distinctChunks(init.chunks) }, 2 * length)
  const chunks = new Set(await readChunkDigests(origin, shared))
  const uplink = new TokenBucket(ports, UPLINK_BYTES_PER_SECOND)
  const members = new Map<NodeId, Member>()
  const waiting = new Set<NodeId>()
  let [sent, arrivals] = [0, 0]

  const contact = (from: NodeId, to: NodeId): Member => {
    const [own, other] = [members.get(from) as Member, members.get(to) as Member]
    if ([own.role, other.role].includes('isolated') || other.role === 'vanishing')
      throw new AskeeError('mesh/unreachable', `${to} cannot be reached`)
    own.peers.add(to)
    other.peers.add(from)
    return other
  }
  const sendChunk = async (to: NodeId, from: NodeId, digest: Digest, signal?: AbortSignal): Promise<void> => {
    const own = members.get(to) as Member
    if (own.role === 'vanishing') {
      waiting.delete(to)
      await own.mesh.stop()
      throw new AskeeError('mesh/stopped', 'the volunteer has left')
    }
    if (from === identity.id) {
      await uplink.take(IMAGE_CHUNK_BYTES, 'block', { signal })
      sent++
      return
    }
    const { worker, role } = contact(to, from)
    if (role === 'lying' || !worker.mayFetch(to, digest))
      throw new AskeeError('mesh/not-found', 'no such chunk')
    if (role === 'slow') await time.sleep(50_000, signal)
    await worker.paceServing(to, digest, IMAGE_CHUNK_BYTES, signal)
  }

  const addVolunteer = (): void => {
    const own = createIdentity(ports.random)
    const stored = new Set<Digest>()
    const blocks = withChunks(createMemoryBlockStore(), stored)
    const plain = network.node(own.id, { topics, blocks })
    const mesh = overrideMethods(plain, {
      async request(to, protocol, body, options) {
        if (protocol === COMPUTE_PROTOCOL_IDS.directedSources) {
          member.role ??= init.roleOf?.(arrivals++) ?? 'ordinary'
        }
        if (to !== identity.id && contact(own.id, to).role === 'withholding') return NO_CHUNKS
        return plain.request(to, protocol, body, options)
      },
      async getBlock(digest, options = {}) {
        if (!chunks.has(digest)) return plain.getBlock(digest, options)
        await options.pace?.(IMAGE_CHUNK_BYTES)
        await sendChunk(own.id, options.providers?.[0] as NodeId, digest, options.signal)
        await options.admit?.(IMAGE_CHUNK_BYTES)
        stored.add(digest)
        return new Uint8Array()
      },
    })
    const { registry, database } = testRegistry(own.id, ports)
    grantForTest(registry, identity.id, { permissions: TEST_PERMISSIONS, lifetime: 2 * HOUR })
    const executor = createFunctionExecutor(() => {
      if (stored.size === chunks.size) waiting.delete(own.id)
      return new Promise(() => {})
    })
    const consents = { consents: registry, endings: registry, uses: registry }
    const holdings = createConsentInventory(database)
    const worker = createWorker(
      { ...ports, ...consents, mesh, identity: own, executor, holdings, blocks },
      { slots: 1, offerJitter: 1, heartbeatPeriod: 10_000 },
    )
    const member: Member = { worker, mesh: plain, peers: new Set() }
    members.set(own.id, member)
    waiting.add(own.id)
    // Starting a node updates every pair of nodes, so that is left to the requester's start.
    Object.assign(plain, { started: true })
  }
  for (let i = 0; i < init.volunteers; i++) addVolunteer()

  const mesh = network.node(identity.id, { topics, blocks: origin })
  await mesh.start()
  const revocations = createRevocationStore({
    database: testRegistry(identity.id, ports).database,
    clock: time,
  })
  const verifyToken = createTokenVerifier({ clock: time, revocations })
  const requester = createRequester(
    { ...ports, mesh, identity, verifyToken, revocations, blocks: origin },
    { journal: ':memory:', admission: 'anyone', silence: 60_000 },
  )
  const parts = [requester, ...[...members.values()].map(({ worker }) => worker)]
  for (const part of parts) await part.start()
  const resources = { ...createCampaignSpec(0).resources, wallTime: HOUR }
  const begun = time.now()
  await requester.submit(createCampaignSpec(4 * init.volunteers, { shared, f: 0, resources, deadline: HOUR }))
  while (waiting.size > 0 && time.now() - begun < TIMEOUT) await time.advance(1000)
  const result = {
    copies: sent / init.chunks,
    unfinished: waiting.size,
    maxPeers: Math.max(...members.values().map(({ peers }) => peers.size)),
    duration: time.now() - begun,
  }
  const stopped = Promise.all(parts.map((part) => part.stop()))
  await time.advance(60_000)
  await stopped
  return result
}

const NO_CHUNKS = encode({ chunks: new Uint8Array() })

async function* distinctChunks(count: number): AsyncGenerator<Uint8Array> {
  for (let i = 0; i < count; i++) yield Buffer.alloc(IMAGE_CHUNK_BYTES, `chunk ${i} `)
}

/** Makes a store report the chunks in `stored` as present. */
function withChunks(blocks: BlockStore, stored: ReadonlySet<Digest>): BlockStore {
  return {
    ...blocks,
    has: async (digest) => stored.has(digest) || blocks.has(digest),
    sizeOf: async (digest) => (stored.has(digest) ? IMAGE_CHUNK_BYTES : blocks.sizeOf(digest)),
  }
}
