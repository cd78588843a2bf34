import {
  AskeeError,
  type BlockProgress,
  digestOf,
  type GetBlockOptions,
  type Mesh,
  type NodeId,
  type RequestHandler,
  silentLogger,
  systemRandom,
} from '@askee/core'
import { createMemoryBlockStore, VirtualTime } from '@askee/core/testing'
import { MIB, MINUTE, SECOND } from '@askee/core/units'
import * as fc from 'fast-check'
import { describe, expect, it, vi } from 'vitest'
import { BlockFetcher } from '../src/blocks/fetching.ts'
import {
  decodePieceRequest,
  decodePieceResponse,
  encodePieceRequest,
  encodePieceResponse,
} from '../src/blocks/piece-protocol.ts'
import { BlockServer } from '../src/blocks/serving.ts'

// Virtual time does not wait for Node's thread pool.
vi.mock('node:zlib', async (original) => {
  const zlib = await original<typeof import('node:zlib')>()
  const withoutThreads =
    (run: typeof zlib.zstdCompressSync) =>
    (bytes: Uint8Array, options: object, done: (error: null, result: Buffer) => void) =>
      done(null, run(bytes, options))
  return {
    ...zlib,
    zstdCompress: withoutThreads(zlib.zstdCompressSync),
    zstdDecompress: withoutThreads(zlib.zstdDecompressSync),
  }
})

/** A provider behind an uplink with one queue, on virtual time. */
async function createProvider({
  mbps = 1,
  roundTrip = 50,
  bytes = 3 * MIB,
  createContent = (size: number): Uint8Array => systemRandom.bytes(size),
} = {}) {
  const time = new VirtualTime()
  const start = time.monotonic()
  const penalties: string[] = []
  const parts = {
    clock: time,
    timers: time,
    logger: silentLogger,
    offences: { penalize: (_: NodeId, __: number, why: string) => void penalties.push(why) },
  }
  const blocks = createMemoryBlockStore()
  const digest = await blocks.put(createContent(bytes))
  const state = {
    isPaused: false,
    isCut: false,
    isLying: false,
    ignoresSliceFlag: false,
    extraDelay: 0,
    sent: 0,
    requests: 0,
    queued: [] as number[],
  }
  const handlers = new Map<string, RequestHandler>()
  const paceServing = async () => {
    if (state.isPaused) throw new AskeeError('mesh/paused', 'paused')
  }
  const readRange: typeof blocks.readRange = async (name, offset, length) =>
    state.isLying ? new Uint8Array(length) : blocks.readRange(name, offset, length)
  const server = new BlockServer({ ...parts, blocks: { ...blocks, readRange } }, { paceServing })
  server.open({
    handle(protocol, _, handler) {
      handlers.set(protocol, handler)
      return () => {}
    },
  })
  let busyUntil = 0
  const connect = (name = 'peer', store = createMemoryBlockStore()) => {
    const request: Mesh['request'] = async (
      _,
      protocol,
      body,
      { signal = new AbortController().signal, timeout = 0 } = {},
    ) => {
      state.requests++
      await time.sleep(roundTrip / 2, signal)
      if (state.isCut) throw new AskeeError('mesh/unreachable', 'cut')
      const response = await (handlers.get(protocol) as RequestHandler)({
        from: name as NodeId,
        body: state.ignoresSliceFlag
          ? encodePieceRequest({ ...decodePieceRequest(body), maySlice: false })
          : body,
        signal,
      })
      const now = time.monotonic()
      state.sent += response.byteLength
      state.queued.push(Math.max(0, busyUntil - now))
      busyUntil = Math.max(now, busyUntil) + response.byteLength / (125 * mbps)
      if (busyUntil - now > timeout) throw new AskeeError('mesh/timeout', 'late')
      await time.sleep(busyUntil - now + roundTrip / 2 + state.extraDelay, signal)
      return response
    }
    const fetcher = new BlockFetcher({ ...parts, blocks: store, request, isConnected: () => !state.isCut })
    /** Resolves with the time at which the block was complete. */
    return async (options: GetBlockOptions = {}) => {
      const block = await fetcher.get(digest, {
        providers: ['provider' as NodeId],
        compressed: false,
        ...options,
      })
      expect(digestOf(block)).toBe(digest)
      return time.monotonic() - start
    }
  }
  return { time, state, connect, penalties, server, digest, bytes, plainTime: bytes / (125 * mbps) }
}

describe('a block on a slow line', () => {
  it.for([
    [0.5, 1000, 3],
    [1, 50, 20],
    [10, 250, 20],
    [100, 30, 40],
  ] as const)(
    'NET-8 GOV-9 fills %d Mbit/s at %d ms, and keeps the queue short',
    async ([mbps, roundTrip, mebibytes]) => {
      const { time, state, connect, plainTime, bytes } = await createProvider({
        mbps,
        roundTrip,
        bytes: mebibytes * MIB,
      })
      const done = connect()()
      await time.advance(10 * plainTime)
      expect(await done).toBeLessThan(1.3 * plainTime)
      expect(state.sent).toBeLessThan(1.01 * bytes)
      const late = state.queued.slice(0.75 * state.queued.length).sort((a, b) => a - b)
      expect(late[late.length >> 1]).toBeLessThan(100)
    },
  )

  it('GOV-9 yields while other traffic fills the queue, and recovers afterwards', async () => {
    const { time, state, connect } = await createProvider({ mbps: 10, bytes: 40 * MIB })
    void connect()()
    const shareAfterChange = async (extraDelay: number) => {
      state.extraDelay = extraDelay
      await time.advance(5 * SECOND)
      const before = state.sent
      await time.advance(4 * SECOND)
      return (state.sent - before) / 5e6
    }
    expect(await shareAfterChange(0)).toBeGreaterThan(0.9)
    expect(await shareAfterChange(250)).toBeLessThan(0.05)
    expect(await shareAfterChange(0)).toBeGreaterThan(0.9)
  })

  it('GOV-9 waits for a paused provider with few requests, and continues where it was', async () => {
    const { time, state, connect, bytes } = await createProvider()
    let last: BlockProgress | undefined
    const done = connect()({ onProgress: (progress) => (last = progress) })
    await time.advance(10 * SECOND)
    Object.assign(state, { isPaused: true, requests: 0 })
    await time.advance(20 * MINUTE)
    expect(last).toMatchObject({ limit: 'paused', totalBytes: bytes })
    expect(state.requests).toBeLessThan(320)
    state.isPaused = false
    await time.advance(MINUTE)
    await done
    expect(state.sent).toBeLessThan(1.02 * bytes)
  })

  it.for([
    ['continues after an outage and a restart', false, 1.02],
    ['starts over without blame if its earlier part was wrong', true, 2.02],
  ] as const)('NET-8 %s', async ([, isLying, maxFactor]) => {
    const { time, state, connect, bytes, penalties } = await createProvider()
    const store = createMemoryBlockStore()
    state.isLying = isLying
    const failed = expect(connect('peer', store)()).rejects.toMatchObject({ code: 'mesh/unreachable' })
    await time.advance(20 * SECOND)
    state.isCut = true
    await time.advance(10 * SECOND)
    await failed
    Object.assign(state, { isCut: false, isLying: false })
    const done = connect('peer', store)()
    await time.advance(MINUTE)
    await done
    expect(state.sent).toBeLessThan(maxFactor * bytes)
    expect([penalties, store.size()]).toEqual([[], bytes])
  })

  it('NET-8 reaches the first of many peers early, and keeps the uplink busy', async () => {
    const { time, connect, plainTime } = await createProvider({ bytes: MIB })
    const done = Promise.all(Array.from({ length: 12 }, (_, i) => connect(`peer ${i}`)()))
    await time.advance(30 * plainTime)
    expect(Math.min(...(await done))).toBeLessThan(4 * plainTime)
    expect(Math.max(...(await done))).toBeLessThan(1.1 * 12 * plainTime)
  })

  it('NET-8 is not held up by peers that occupy the upload slots and trickle', async () => {
    const { time, connect, plainTime } = await createProvider()
    for (const name of ['a', 'b', 'c']) {
      let turn = Promise.resolve()
      const pace = (bytes: number) => {
        turn = turn.then(() => time.sleep(bytes / 6))
        return turn.then(() => () => {})
      }
      void connect(name)({ pace })
    }
    await time.advance(3 * SECOND)
    const done = connect()()
    await time.advance(10 * plainTime)
    expect(await done).toBeLessThan(2.5 * plainTime)
  })
})

describe('a compressible block on a slow line', () => {
  /** Its repetitions are too far apart to occur within one piece. */
  const createContent = (size: number): Uint8Array => Buffer.alloc(size, systemRandom.bytes(MIB / 4))
  const line = { mbps: 2, bytes: 6 * MIB + 12_345, createContent }
  const options = { compressed: true }

  it('M-35 is compressed across its pieces, and keeps the queue short', async () => {
    const { time, state, connect, bytes, plainTime } = await createProvider(line)
    expect(await time.run(connect()(options))).toBeLessThan(0.35 * plainTime)
    expect(state.sent).toBeLessThan(0.27 * bytes)
    const late = state.queued.slice(0.75 * state.queued.length).sort((a, b) => a - b)
    expect(late[late.length >> 1]).toBeLessThan(100)
  })

  it.for([
    ['never sends slices', true, true],
    ['stops sending slices within a frame', false, true],
    ['starts sending slices within a frame', true, false],
  ] as const)('M-35 arrives from a provider that %s', async ([, before, after]) => {
    const { time, state, connect, penalties } = await createProvider(line)
    state.ignoresSliceFlag = before
    const done = connect()(options)
    await time.until(() => state.sent > MIB / 8)
    state.ignoresSliceFlag = after
    await time.run(done)
    expect(penalties).toEqual([])
  })

  it('M-35 continues with the interrupted frame', async () => {
    const { time, state, connect, bytes } = await createProvider(line)
    const fetch = connect()
    const interrupted = expect(fetch(options)).rejects.toThrow()
    await time.until(() => state.sent > 1.1 * MIB)
    state.isCut = true
    await time.run(interrupted)
    state.isCut = false
    await time.run(fetch(options))
    expect(state.sent).toBeLessThan(0.32 * bytes)
  })
})

describe('the piece protocol', () => {
  it('NET-5 decodes what it encodes', async () => {
    const digest = digestOf(new Uint8Array())
    const request = fc.record({
      offset: fc.nat(),
      length: fc.nat(MIB),
      mayCompress: fc.boolean(),
      maySlice: fc.boolean(),
      isThrottled: fc.boolean(),
    })
    await fc.assert(
      fc.property(
        request,
        (one) =>
          void expect(decodePieceRequest(encodePieceRequest({ ...one, digest }))).toEqual({ ...one, digest }),
      ),
    )
    const data = fc.uint8Array().map((bytes) => Buffer.from(bytes))
    const response = fc.record({
      total: fc.nat(),
      sentAt: fc.nat(),
      isCompressed: fc.boolean(),
      isSlice: fc.boolean(),
      isThrottled: fc.boolean(),
      data,
    })
    await fc.assert(
      fc.property(response, (one) => void expect(decodePieceResponse(encodePieceResponse(one))).toEqual(one)),
    )
  })

  it('NET-5 refuses any bytes that are not a request within the limits', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ minLength: 39, maxLength: 42 }), (body) => {
        const isValid = body.length === 41 && Buffer.from(body).readUInt32BE(36) <= MIB
        if (!isValid) expect(() => decodePieceRequest(body)).toThrow(AskeeError)
      }),
    )
  })
})
