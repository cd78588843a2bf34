import { constants, zstdDecompressSync } from 'node:zlib'
import { type BlockStore, type Digest, digestOf, systemRandom, utf8 } from '@askee/core'
import { createMemoryBlockStore, eventually } from '@askee/core/testing'
import { afterEach, describe, expect, it } from 'vitest'
import { compressChunk, decompressChunk } from '../src/blocks/compression.ts'
import { BLOCK_CHUNK_BYTES } from '../src/defaults.ts'
import { createLoopbackNode, randomNodeId } from './nodes.ts'

const stops: (() => unknown)[] = []
afterEach(async () => {
  for (const stop of stops.splice(0).reverse()) await stop()
})

async function started(
  blocks: BlockStore = createMemoryBlockStore(),
  init: Parameters<typeof createLoopbackNode>[0] = {},
) {
  const node = createLoopbackNode(init, { blocks })
  await node.start()
  stops.push(() => node.stop())
  return node
}

/** A store that returns wrong bytes for one digest. */
function lyingStore(digest: Digest, bytes: Uint8Array): BlockStore {
  const store = createMemoryBlockStore()
  return {
    ...store,
    sizeOf: async (asked) => (asked === digest ? bytes.byteLength : store.sizeOf(asked)),
    readRange: async (asked, offset, length) =>
      asked === digest ? bytes.slice(offset, offset + length) : store.readRange(asked, offset, length),
  }
}

describe('fetching blocks', () => {
  const block = systemRandom.bytes(2 * BLOCK_CHUNK_BYTES + 17)
  const digest = digestOf(block)

  it('NET-5 falls back to an honest provider when others are unreachable or send wrong data', async () => {
    const flipped = Uint8Array.from(block)
    flipped[5] = (flipped[5] as number) ^ 1
    const lies = [flipped, block.subarray(0, 100), new Uint8Array(0), new Uint8Array(70 * 1024 * 1024)]
    const liars = await Promise.all(lies.map((lie) => started(lyingStore(digest, lie))))
    const honest = await started()
    const client = await started()
    await honest.putBlock(block)
    for (const node of [...liars, honest]) await client.dial(node.addresses()[0] as string)
    const providers = [randomNodeId(), ...liars.map((node) => node.self), honest.self]
    expect(digestOf(await client.getBlock(digest, { providers }))).toBe(digest)
    // The fetched block is stored locally, so no provider is needed.
    await honest.stop()
    expect(digestOf(await client.getBlock(digest))).toBe(digest)
  })

  it('CMP-11 counts only a block’s compressed size toward the bandwidth limits of both peers', async () => {
    let [sent, received] = [0, 0]
    const paceServing = async (_peer: unknown, _digest: unknown, bytes: number) => {
      sent += bytes
    }
    const [provider, client] = [await started(undefined, { paceServing }), await started()]
    await client.dial(provider.addresses()[0] as string)
    const half = Buffer.concat([
      block.subarray(0, BLOCK_CHUNK_BYTES),
      Buffer.alloc(BLOCK_CHUNK_BYTES + 9, 'ACGT'),
    ])
    const pace = async () => (bytes: number) => {
      received += bytes
    }
    const options = { providers: [provider.self], compressed: true, pace }
    expect(half.equals(await client.getBlock(await provider.putBlock(half), options))).toBe(true)
    expect([sent, received].map((bytes) => Math.round(bytes / BLOCK_CHUNK_BYTES))).toEqual([1, 1])
  })

  it('NET-8 fetches a large block into a store that cannot resume, such as a tab’s', async () => {
    const { resume: _, partialSizeOf: __, ...store } = createMemoryBlockStore()
    const [provider, client] = [await started(), await started(store)]
    await client.dial(provider.addresses()[0] as string)
    await client.getBlock(await provider.putBlock(block), { providers: [provider.self] })
    expect(await store.has(digest)).toBe(true)
  })

  it.each([
    { what: 'only the start of a block that ends like a stored one', last: 0, compressed: false },
    { what: 'only the compressed start of a block that ends like a stored one', last: 0, compressed: true },
    { what: 'all of a block whose end differs from the stored one', last: 1, compressed: true },
  ])('M-35 downloads $what', async ({ last, compressed }) => {
    const store = createMemoryBlockStore()
    const [provider, client] = [await started(), await started(store)]
    await client.dial(provider.addresses()[0] as string)
    const similar = await store.put(Buffer.concat([utf8('old'), block, Uint8Array.of(0)]))
    const wanted = Buffer.concat([utf8('longer'), block, Uint8Array.of(last)])
    let [received, completed] = [0, 0]
    const fetched = await client.getBlock(await provider.putBlock(wanted), {
      providers: [provider.self],
      compressed,
      findSimilar: async () => similar,
      onProgress({ added, bytes }) {
        received += added
        completed = bytes
      },
    })
    expect([wanted.equals(fetched), completed]).toEqual([true, wanted.byteLength])
    expect(received).toBe(BLOCK_CHUNK_BYTES + last * wanted.byteLength)
  })

  it('NET-8 keeps measuring the line with data that compresses to almost nothing', async () => {
    const sent: number[] = []
    const paceServing = async (_peer: unknown, _digest: unknown, bytes: number) => void sent.push(bytes)
    const [provider, client] = [await started(undefined, { paceServing }), await started()]
    await client.dial(provider.addresses()[0] as string)
    const zeros = await provider.putBlock(new Uint8Array(8 * BLOCK_CHUNK_BYTES))
    await client.getBlock(zeros, { providers: [provider.self], compressed: true })
    expect(sent.filter((bytes) => bytes >= 2048)).toHaveLength(Math.floor(sent.length / 8))
  })

  it('NET-5 compresses a piece so that its receiver needs no more memory than the piece', async () => {
    const piece = new Uint8Array(2 ** 13).map((_, i) => i % 7)
    const params = { [constants.ZSTD_d_windowLogMax]: 13 }
    expect(new Uint8Array(zstdDecompressSync(await compressChunk(piece), { params }))).toEqual(piece)
    expect(await decompressChunk(await compressChunk(new Uint8Array(0)))).toHaveLength(0)
  })

  it('NET-5 refuses a compressed chunk that is invalid or decompresses to more than the chunk size', async () => {
    expect(await decompressChunk(await compressChunk(new Uint8Array(BLOCK_CHUNK_BYTES + 1)))).toBeUndefined()
    expect(await decompressChunk(block.subarray(0, 100))).toBeUndefined()
  })

  it('NET-5 bans a provider that repeatedly sends wrong data', async () => {
    const liar = await started(lyingStore(digest, new Uint8Array(10)))
    const client = await started()
    await client.dial(liar.addresses()[0] as string)
    for (let i = 0; i < 4; i++) {
      await expect(client.getBlock(digest, { providers: [liar.self] })).rejects.toMatchObject({
        code: 'mesh/not-found',
      })
    }
    expect(client.isBlocked(liar.self)).toBe(true)
    await eventually(() => !client.peers().includes(liar.self))
  })

  it('CMP-9 an unauthorized peer cannot distinguish a stored block from a missing one', async () => {
    const store = createMemoryBlockStore()
    const secret = await store.put(utf8('secret'))
    const shared = await store.put(utf8('shared'))
    const read: Digest[] = []
    const watched: BlockStore = {
      ...store,
      sizeOf: async (asked) => {
        read.push(asked)
        return store.sizeOf(asked)
      },
    }
    const friend = await started()
    const stranger = await started()
    const holder = await started(watched, {
      mayFetch: (peer, digest) => peer === friend.self || digest === shared,
    })
    for (const node of [friend, stranger]) await node.dial(holder.addresses()[0] as string)
    const options = { providers: [holder.self] }
    const failure = async (digest: Digest) => stranger.getBlock(digest, options).catch((error) => error)
    expect(await stranger.getBlock(shared, options)).toEqual(utf8('shared'))
    const [refused, absent] = [await failure(secret), await failure(digestOf(utf8('absent')))]
    expect(refused.code).toBe('mesh/not-found')
    expect(refused.message.replace(secret, '')).toBe(absent.message.replace(/[0-9a-f]{64}/, ''))
    expect(refused.cause.message).toBe(absent.cause.message)
    expect(read).toEqual([shared])
    expect(await friend.getBlock(secret, options)).toEqual(utf8('secret'))
  })
})
