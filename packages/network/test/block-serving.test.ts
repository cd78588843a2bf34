import {
  type Digest,
  digestOf,
  type NodeId,
  type RequestHandler,
  silentLogger,
  systemRandom,
  utf8,
} from '@askee/core'
import { createMemoryBlockStore, VirtualTime } from '@askee/core/testing'
import { describe, expect, it } from 'vitest'
import { decodePieceResponse, encodePieceRequest } from '../src/blocks/piece-protocol.ts'
import { BlockServer, type BlockServerComponents, type BlockServerInit } from '../src/blocks/serving.ts'
import {
  BLOCK_BURST_BYTES,
  BLOCK_BYTES_PER_SECOND,
  BLOCK_CHUNK_BYTES,
  DEFAULT_MAX_BLOCK_BYTES,
  INITIAL_BLOCK_BACKOFF_MS,
} from '../src/defaults.ts'
import { PeerPenalties } from '../src/peer-penalties.ts'

const peer = 'peer' as NodeId
const other = 'other' as NodeId
/** Digest of a fake block of the maximum size. It has no data, because copying real bytes would take seconds. */
const LARGE = digestOf(utf8('large'))

const BLOCKS_AT_ONCE = 8

function encodeBlockRequest(digest: Digest, offset: number): Uint8Array {
  const flags = { mayCompress: false, maySlice: false, isThrottled: false }
  return encodePieceRequest({ digest, offset, length: BLOCK_CHUNK_BYTES, ...flags })
}

/** Returns a function that requests a piece from a new server, and returns its content. */
function createBlockServer(components: BlockServerComponents, init: BlockServerInit) {
  let handler: RequestHandler
  new BlockServer(components, init).open({
    handle(_protocol, _limits, registered) {
      handler = registered
      return () => {}
    },
  })
  return async (from: NodeId, body: Uint8Array, signal = new AbortController().signal) =>
    Uint8Array.from(decodePieceResponse(await handler({ from, body, signal }))?.data ?? [-1])
}

function serving() {
  const time = new VirtualTime()
  const store = createMemoryBlockStore()
  const reads: [offset: number, length: number][] = []
  const blocks = {
    ...store,
    get: async () => {
      throw new Error('a whole block was read')
    },
    sizeOf: async (digest: Digest) => (digest === LARGE ? DEFAULT_MAX_BLOCK_BYTES : store.sizeOf(digest)),
    readRange: async (...[digest, offset, length]: Parameters<typeof store.readRange>) => {
      if (digest === LARGE) return new Uint8Array(0)
      reads.push([offset, length])
      return store.readRange(digest, offset, length)
    },
  }
  const offences = new PeerPenalties(time, silentLogger)
  return {
    time,
    store,
    reads,
    offences,
    serve: createBlockServer({ blocks, offences, clock: time, timers: time }, {}),
  }
}

describe('serving blocks', () => {
  it('NET-5 reads only the requested chunk, which must lie within the block', async () => {
    const { store, reads, serve, offences } = serving()
    const block = systemRandom.bytes(BLOCK_CHUNK_BYTES + 10)
    const digest = await store.put(block)
    expect(await serve(peer, encodeBlockRequest(digest, BLOCK_CHUNK_BYTES))).toEqual(
      block.subarray(BLOCK_CHUNK_BYTES),
    )
    expect(reads).toEqual([[BLOCK_CHUNK_BYTES, 10]])
    for (const offset of [block.byteLength, DEFAULT_MAX_BLOCK_BYTES, 0xffff_ffff]) {
      await expect(serve(peer, encodeBlockRequest(digest, offset))).rejects.toMatchObject({
        code: 'blocks/malformed',
      })
    }
    await expect(serve(peer, utf8('short'))).rejects.toMatchObject({ code: 'blocks/malformed' })
    await expect(serve(peer, encodeBlockRequest(digestOf(utf8('?')), 0))).rejects.toMatchObject({
      code: 'mesh/not-found',
    })
    expect(reads).toHaveLength(1)
    for (let i = 0; i < 60; i++) await serve(peer, encodeBlockRequest(digest, 9e8)).catch(() => undefined)
    expect(offences.isBlocked(peer)).toBe(true)
    const empty = await store.put(new Uint8Array(0))
    expect(await serve(other, encodeBlockRequest(empty, 0))).toEqual(new Uint8Array(0))
  })

  it('NET-5 rate-limits each peer by bytes, so that thousands of small blocks are not refused', async () => {
    const { time, store, serve } = serving()
    const small = await store.put(new Uint8Array(20 * 1024))
    const chunks = async (from: NodeId, most: number): Promise<number> => {
      for (let served = 0; served < most; served++) {
        const offset = (served % 64) * BLOCK_CHUNK_BYTES
        const answer = serve(from, encodeBlockRequest(LARGE, offset))
        const code = await answer.then(
          () => undefined,
          (error: { code: string }) => error.code,
        )
        if (code === undefined) continue
        expect(code).toBe('mesh/rate-limited')
        return served
      }
      return most
    }
    for (let i = 0; i < 3000; i++) await serve(other, encodeBlockRequest(small, 0))
    const burst = BLOCK_BURST_BYTES / BLOCK_CHUNK_BYTES
    expect(await chunks(peer, 1000)).toBe(burst - 1)
    await time.advance(1000)
    const perSecond = BLOCK_BYTES_PER_SECOND / BLOCK_CHUNK_BYTES
    expect(Math.abs((await chunks(peer, 1000)) - perSecond)).toBeLessThanOrEqual(1)
    expect(await chunks(other, 5)).toBe(5)
  })

  it('CON-2 does not send a chunk if the request is aborted or access is revoked while the bandwidth limit delays it', async () => {
    const { store, offences, time } = serving()
    const paced: [NodeId, number][] = []
    let mayFetch = true
    const serve = createBlockServer(
      { blocks: store, offences, clock: time, timers: time },
      {
        mayFetch: () => mayFetch,
        paceServing: async (to, _digest, bytes, signal) => {
          paced.push([to, bytes])
          signal?.throwIfAborted()
        },
      },
    )
    const digest = await store.put(systemRandom.bytes(BLOCK_CHUNK_BYTES + 10))
    const last = encodeBlockRequest(digest, BLOCK_CHUNK_BYTES)
    await serve(peer, last)
    expect(paced).toEqual([[peer, 10]])
    await expect(serve(peer, last, AbortSignal.abort(new Error('gone')))).rejects.toThrow('gone')
    const waiting = serve(peer, last)
    mayFetch = false
    await expect(waiting).rejects.toMatchObject({ code: 'mesh/not-found' })
  })

  it('NET-5 bans a peer that retries refused requests at once, but not one that backs off', async () => {
    const { time, offences, serve } = serving()
    const ask = async (from: NodeId): Promise<boolean> =>
      serve(from, encodeBlockRequest(LARGE, 0)).then(
        () => true,
        () => false,
      )
    let given = 0
    for (let passed = 0; passed < 4000; passed += INITIAL_BLOCK_BACKOFF_MS) {
      // Each concurrent request is refused once before it backs off.
      for (let slot = 0; slot < BLOCKS_AT_ONCE; slot++) while (await ask(peer)) given++
      await time.advance(INITIAL_BLOCK_BACKOFF_MS)
    }
    expect(given).toBeLessThan((BLOCK_BURST_BYTES + 4 * BLOCK_BYTES_PER_SECOND) / BLOCK_CHUNK_BYTES)
    expect(given).toBeGreaterThan((4 * BLOCK_BYTES_PER_SECOND) / BLOCK_CHUNK_BYTES)
    expect(offences.isBlocked(peer)).toBe(false)
    for (let i = 0; i < 4000; i++) await ask(other)
    expect(offences.isBlocked(other)).toBe(true)
  })
})
