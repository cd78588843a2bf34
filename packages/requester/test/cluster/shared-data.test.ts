import { signImageAccessTicket } from '@askee/compute-protocol/image-sources'
import { requiredFeatures, verifyManifest } from '@askee/compute-protocol/manifest'
import { COMPUTE_PROTOCOL_IDS } from '@askee/compute-protocol/names'
import { openImage, programDigestOf, readChunkDigests } from '@askee/compute-protocol/shared-image'
import {
  AskeeError,
  type CampaignId,
  type Digest,
  digestOf,
  encode,
  type Fuel,
  type Mesh,
  type NodeId,
  utf8,
} from '@askee/core'
import { createMemoryBlockStore, overrideMethods } from '@askee/core/testing'
import { createIdentity } from '@askee/keys'
import { MAX_SHARED_BYTES } from '@askee/sandbox'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { buildSignedManifest } from '../../src/campaigns/submit.ts'
import { storeImage } from '../../src/transfers/shared-image.ts'
import {
  Cluster,
  createCampaignSpec,
  describeModule,
  expectFinished,
  TEST_PERMISSIONS,
} from './support/cluster.ts'
import type { TaskFunction } from './support/function-executor.ts'

const MIB = 1024 * 1024
const CHUNKS = 13
const IMAGE = Buffer.alloc((CHUNKS - 1) * MIB + 5, 'eleven byte')
for (let i = 0; i < CHUNKS; i++) IMAGE[i * MIB] = i
/** A byte range that crosses a chunk boundary. */
const [START, END] = [3 * MIB - 10, 3 * MIB + 10]

let cluster: Cluster
beforeEach(() => {
  cluster = new Cluster()
})
afterEach(() => cluster.stop())

async function* piecesOf(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < bytes.length; at += 700_001) yield bytes.subarray(at, at + 700_001)
}

function store(bytes: Uint8Array = IMAGE, length = bytes.length, limit = 1e12) {
  return storeImage(cluster.blocks, { length, pieces: piecesOf(bytes) }, limit)
}

const readRange: TaskFunction = async ({ shared }) => ({
  output: (await shared?.read(START, END - START)) ?? new Uint8Array(),
  trap: null,
  fuel: 1n as Fuel,
})

/** Starts a volunteer that records the source of each downloaded chunk. The hook `before` can delay or fail a download. */
async function volunteer({
  storageGbMax = 1,
  task = readRange,
  stored = [] as (Uint8Array | undefined)[],
  before = async (_from: NodeId, _count: number): Promise<void> => {},
} = {}) {
  const blocks = createMemoryBlockStore()
  for (const bytes of stored) await blocks.put(bytes as Uint8Array)
  const downloads: { digest: Digest; from: NodeId }[] = []
  const wrapMesh = (mesh: Mesh): Mesh =>
    overrideMethods(mesh, {
      async getBlock(digest, options) {
        const from = options?.providers?.[0] as NodeId
        const isChunk = [MIB, 5].includes(options?.maxBytes ?? 0) && !(await blocks.has(digest))
        if (isChunk) await before(from, downloads.length)
        const bytes = await mesh.getBlock(digest, options)
        if (isChunk) downloads.push({ digest, from })
        return bytes
      },
    })
  const resources = { ...TEST_PERMISSIONS.resources, storageGbMax, bandwidthMbpsMax: 100_000 }
  const started = await cluster.volunteer(task, {
    blocks,
    wrapMesh,
    permissions: { ...TEST_PERMISSIONS, resources },
  })
  return { ...started, blocks, downloads }
}

async function outputsOf(requester: Awaited<ReturnType<Cluster['requester']>>, id: CampaignId) {
  return (await requester.wait(id)).tasks.map(({ result }) => result && Buffer.from(result.output))
}

describe('storing shared data', () => {
  it('CMP-11 returns the original bytes for any range, even after storing the image twice', async () => {
    const image = await store()
    const size = cluster.blocks.size()
    expect(await store()).toEqual(image)
    expect(cluster.blocks.size()).toBe(size)
    const reader = await openImage(cluster.blocks, image)
    const end = IMAGE.length
    for (const [offset, length] of [
      [0, end],
      [START, MIB],
      [end - 2, 9],
      [end, 1],
      [5, 0],
    ] as const) {
      expect(IMAGE.subarray(offset, offset + length).equals(await reader.read(offset, length))).toBe(true)
    }
  })

  it('CMP-11 refuses an image that is too large or truncated', async () => {
    await expect(store(IMAGE, MAX_SHARED_BYTES + 1)).rejects.toThrow('1 byte to 16 GiB')
    await expect(store(IMAGE, IMAGE.length, 5e6)).rejects.toThrow('--storage-gb')
    expect(cluster.blocks.size()).toBe(0)
    await expect(store(IMAGE, IMAGE.length + 1)).rejects.toThrow(`received ${IMAGE.length}`)
  })

  it('CMP-11 refuses a campaign whose image has lost a chunk', async () => {
    const [requester, shared] = [await cluster.requester(), await store()]
    await cluster.blocks.remove((await readChunkDigests(cluster.blocks, shared))[4] as Digest)
    await expect(requester.submit(createCampaignSpec(1, { shared }))).rejects.toMatchObject({
      code: 'compute/shared',
    })
  })

  it('CMP-11 declares only the protocol features that the campaign needs in its manifest', async () => {
    const manifestOf = (spec: Parameters<typeof createCampaignSpec>[1]) => {
      const inputs = { list: digestOf(IMAGE), count: 1, largest: 1 }
      const parts = { identity: cluster.requesterIdentity, random: cluster.random }
      return verifyManifest(
        buildSignedManifest(parts, createCampaignSpec(1, spec), inputs, describeModule(spec?.module), 1)
          .bytes,
      ).manifest
    }
    const { resources } = createCampaignSpec(1)
    const [plain, one, other] = [{}, { shared: await store() }, { shared: await store(utf8('x')) }].map(
      manifestOf,
    )
    expect([plain?.v, requiredFeatures(one!)]).toEqual([1, ['shared-data']])
    expect(new Set([plain!, one!, other!].map(programDigestOf)).size).toBe(3)
    expect(programDigestOf(plain!)).toBe(plain?.module)
    expect(requiredFeatures(manifestOf({ module: new Uint8Array(17 * MIB) }))).toEqual(['large-modules'])
    expect(requiredFeatures(manifestOf({ resources: { ...resources, outputBytes: 1024 * MIB } }))).toEqual([
      'large-outputs',
    ])
    expect(() => manifestOf({ resources: { ...resources, outputBytes: 1024 * MIB + 1 } })).toThrow(
      'outputBytes',
    )
  })
})

describe('sending shared data', () => {
  it('CMP-11 sends each chunk to a volunteer only once, even across campaigns', async () => {
    const [requester, one, shared] = [await cluster.requester(), await volunteer(), await store()]
    for (const count of [5, 2]) {
      const id = await requester.submit(createCampaignSpec(count, { shared, f: 0 }))
      expect(await outputsOf(requester, id)).toEqual(Array(count).fill(IMAGE.subarray(START, END)))
      expect(one.downloads).toHaveLength(CHUNKS)
    }
  })

  it('CMP-11 resumes an interrupted download after the requester restarts', async () => {
    const journal = 'journal.db'
    let [requester, isBroken] = [await cluster.requester(journal), true]
    const cut = Promise.withResolvers<void>()
    const before = async (_: NodeId, count: number): Promise<void> => {
      if (!isBroken || count < 4) return
      cut.resolve()
      throw new AskeeError('mesh/unreachable', 'the connection was lost')
    }
    const [one, shared] = [await volunteer({ before }), await store()]
    const id = await requester.submit(createCampaignSpec(1, { shared, f: 0 }))
    await cut.promise
    await requester.stop()
    await requester.mesh.stop()
    requester = await cluster.requester(journal)
    const chunks = await readChunkDigests(cluster.blocks, shared)
    expect(requester.needs().blocks).toEqual(expect.arrayContaining(chunks))
    isBroken = false
    expect(await outputsOf(requester, id)).toEqual([IMAGE.subarray(START, END)])
    expect(one.downloads).toHaveLength(CHUNKS)
  })

  it.each(['serves', 'fails'])(
    'CMP-11 completes a download when a second volunteer %s the chunk requests',
    async (peer) => {
      const requester = await cluster.requester()
      const finish = Promise.withResolvers<void>()
      const task: TaskFunction = (request) => finish.promise.then(() => readRange(request))
      const first = await volunteer({ task })
      const id = await requester.submit(createCampaignSpec(40, { shared: await store(), f: 0 }))
      await cluster.eventually(() => first.downloads).toHaveLength(CHUNKS)
      // The requester sends nothing until the other volunteer has been asked.
      const asked = Promise.withResolvers<void>()
      const before = async (from: NodeId): Promise<void> => {
        if (from !== first.id) return asked.promise
        asked.resolve()
        if (peer === 'fails') throw new AskeeError('mesh/not-found', 'other bytes')
      }
      const second = await volunteer({ before })
      await cluster.eventually(() => second.downloads).toHaveLength(CHUNKS)
      const fromPeer = second.downloads.filter(({ from }) => from === first.id)
      expect(fromPeer.length >= 4).toBe(peer === 'serves')
      const [{ digest }] = second.downloads as [{ digest: Digest; from: NodeId }]
      expect(first.worker.mayFetch(second.id, digest)).toBe(true)
      // Serving counts against the consent's bandwidth.
      const rateBefore = (await first.worker.use([first.consent])).bytesPerSecond
      await first.worker.paceServing(second.id, digest, 500 * MIB)
      expect((await first.worker.use([first.consent])).bytesPerSecond).toBeGreaterThan(2 * rateBefore)
      first.registry.revoke(first.consent, 'a test')
      expect(first.worker.mayFetch(second.id, digest)).toBe(false)
      finish.resolve()
      expect(await outputsOf(requester, id)).toEqual(Array(40).fill(IMAGE.subarray(START, END)))
    },
  )

  it('CON-1 serves other volunteers only if they hold a valid ticket from the requester', async () => {
    const [requester, one] = [await cluster.requester(), await volunteer()]
    const campaign = await requester.submit(createCampaignSpec(1, { shared: await store(), f: 0 }))
    await expectFinished(requester, campaign)
    const other = createIdentity(cluster.random)
    const mesh = await cluster.node(other)
    const valid = { campaign, node: other.id, expires: cluster.time.now() + 60_000 }
    const ask = (ticket: Uint8Array) =>
      mesh.request(one.id, COMPUTE_PROTOCOL_IDS.chunks, encode({ v: 1, ticket }))
    const digest = one.downloads[0]?.digest as Digest
    for (const ticket of [
      signImageAccessTicket(other, valid),
      signImageAccessTicket(cluster.requesterIdentity, { ...valid, node: one.id }),
      signImageAccessTicket(cluster.requesterIdentity, { ...valid, expires: 1 }),
    ]) {
      await expect(ask(ticket)).rejects.toMatchObject({ details: { code: 'compute/not-offered' } })
    }
    const question = encode({ v: 1, campaign, missing: 1 })
    await expect(
      mesh.request(requester.mesh.self, COMPUTE_PROTOCOL_IDS.directedSources, question),
    ).rejects.toMatchObject({
      details: { code: 'compute/not-registered' },
    })
    expect(one.worker.mayFetch(other.id, digest)).toBe(false)
    await ask(signImageAccessTicket(cluster.requesterIdentity, valid))
    expect(one.worker.mayFetch(other.id, digest)).toBe(true)
  })
})

describe('cached shared data', () => {
  it.each([0, 1])(
    'CON-1 is not reused for a second requester that cannot itself supply block %i of the data',
    async (lost) => {
      const [requester, shared] = [await cluster.requester(), await store()]
      const digests = [shared.digest, ...(await readChunkDigests(cluster.blocks, shared))]
      const id = await requester.submit(createCampaignSpec(1, { shared, f: 0 }))
      const { blocks } = cluster
      const [get, asked] = [blocks.get.bind(blocks), [] as Digest[]]
      // The volunteer stores the whole image for another requester, and this requester cannot send one block of it.
      const stored = await Promise.all(digests.map(get))
      blocks.get = async (digest) =>
        digest === digests[lost] && asked.push(digest) ? undefined : get(digest)
      const task = vi.fn(readRange)
      await volunteer({ task, stored })
      await cluster.eventually(() => asked.length).toBeGreaterThan(1)
      expect(task).not.toHaveBeenCalled()
      blocks.get = get
      expect(await outputsOf(requester, id)).toEqual([IMAGE.subarray(START, END)])
    },
  )

  it('CON-5 is erased as soon as the consent is revoked', async () => {
    const [requester, one] = [await cluster.requester(), await volunteer()]
    await expectFinished(
      requester,
      await requester.submit(createCampaignSpec(1, { shared: await store(), f: 0 })),
    )
    expect(one.blocks.size()).toBeGreaterThan(IMAGE.length)
    one.registry.revoke(one.consent, 'a test')
    await one.holdings.erase([one.consent], one.blocks)
    expect(one.blocks.size()).toBe(0)
  })

  it('CON-2 is evicted to fit the next image within the disk limit', async () => {
    const [requester, one] = [await cluster.requester(), await volunteer({ storageGbMax: 0.02 })]
    for (const bytes of [IMAGE, IMAGE.map((byte) => byte + 1)]) {
      const id = await requester.submit(createCampaignSpec(1, { shared: await store(bytes), f: 0 }))
      expect(await outputsOf(requester, id)).toEqual([Buffer.from(bytes.subarray(START, END))])
      expect(one.blocks.size()).toBeLessThanOrEqual(20e6)
    }
    await requester.submit(createCampaignSpec(1, { shared: await store(Buffer.alloc(21e6, 'other')), f: 0 }))
    await cluster.eventually(() => requester.list()[0]?.volunteers.cramped).toBe(1)
    expect(one.downloads).toHaveLength(2 * CHUNKS)
  })
})
