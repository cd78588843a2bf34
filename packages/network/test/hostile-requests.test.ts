import { randomBytes } from 'node:crypto'
import { concat, type NodeId, type ProtocolLimits, type ProtocolName, utf8 } from '@askee/core'
import { eventually, VirtualTime } from '@askee/core/testing'
import type { Stream } from '@libp2p/interface'
import { afterEach, describe, expect, it } from 'vitest'
import { PEER_BAN_MS, PENALTY_BAN_THRESHOLD, PENALTY_DECAY_PER_SECOND } from '../src/defaults.ts'
import type { Libp2pMesh } from '../src/index.ts'
import { createRequestLimiter } from '../src/limits.ts'
import { PeerPenalties } from '../src/peer-penalties.ts'
import { encodeFrameHead, encodeRequestHead, FRAME_KINDS } from '../src/requests/frames.ts'
import {
  connectTo,
  type HostileNode,
  openRawRequestStream,
  startHostileNode,
  waitForDelivery,
} from './hostile.ts'
import { createLoopbackNode, systemMeshComponents } from './nodes.ts'

const ECHO: ProtocolName = '/askee/test/echo/1'
const LIMITS: ProtocolLimits = {
  maxRequestBytes: 1000,
  maxResponseBytes: 100_000,
  ratePerSecond: 50,
  burst: 50,
  concurrency: 20,
}
const stops: (() => unknown)[] = []
afterEach(async () => {
  for (const stop of stops.splice(0).reverse()) await stop()
})

async function victimAndAttacker(): Promise<{ victim: Libp2pMesh; attacker: HostileNode; id: NodeId }> {
  // The victim's clock stands still, so that penalties do not decay on a slow machine.
  const victim = createLoopbackNode({}, { clock: new VirtualTime(Date.now()) })
  await victim.start()
  stops.push(() => victim.stop())
  const attacker = await startHostileNode()
  stops.push(() => attacker.stop())
  await connectTo(attacker, victim.addresses()[0] as string)
  const id = attacker.peerId.toString() as NodeId
  await eventually(() => victim.peers().includes(id))
  return { victim, attacker, id }
}

function request(
  id: number,
  body: Uint8Array,
  claimedBytes = body.byteLength,
  maxResponseBytes = 1000,
): Uint8Array {
  const head = encodeRequestHead(ECHO, 20_000, maxResponseBytes)
  return concat(encodeFrameHead(FRAME_KINDS.request, id, head, claimedBytes), body)
}

describe('requests against hostile peers', () => {
  it('NET-5 blocks only the peer that keeps sending malformed frames', async () => {
    const { victim, attacker, id } = await victimAndAttacker()
    const friend = createLoopbackNode()
    await friend.start()
    stops.push(() => friend.stop())
    await friend.dial(victim.addresses()[0] as string)
    victim.handle(ECHO, LIMITS, async ({ body }) => body)
    const nonsense = [
      utf8('GET / HTTP/1.1\r\n\r\n'),
      encodeFrameHead(99, 1, new Uint8Array(0), 0),
      encodeFrameHead(FRAME_KINDS.answer, 1, utf8('unasked'), 0),
      concat(request(7, utf8('a')), request(7, utf8('b'))),
      randomBytes(5000),
    ]
    let sent = 0
    for (const bytes of nonsense) {
      try {
        const stream = await openRawRequestStream(attacker, victim.self)
        sent++
        const closed = new Promise((resolve) => stream.addEventListener('close', resolve))
        stream.send(bytes)
        await closed
      } catch {
        break
      }
    }
    expect(sent).toBeGreaterThanOrEqual(3)
    await eventually(() => victim.isBlocked(id) && !victim.peers().includes(id))
    // The dialer's half of the handshake may still succeed, but the connection is then closed.
    await connectTo(attacker, victim.addresses()[0] as string).catch(() => undefined)
    await eventually(() => attacker.getConnections().length === 0)
    expect(victim.peers()).not.toContain(id)
    expect(await friend.request(victim.self, ECHO, utf8('fine'))).toEqual(utf8('fine'))
  })

  it('NET-5 answers a flood of requests only up to the rate limit, then blocks the sender', async () => {
    const { victim, attacker, id } = await victimAndAttacker()
    let answered = 0
    victim.handle(ECHO, LIMITS, async ({ body }) => {
      answered++
      return body
    })
    const stream = await openRawRequestStream(attacker, victim.self)
    try {
      for (let round = 0; round < 20; round++) {
        const ids = Array.from({ length: 200 }, (_, i) => round * 200 + i)
        stream.send(concat(...ids.map((number) => request(number, utf8('x')))))
        await new Promise((resolve) => setTimeout(resolve, 5))
      }
    } catch {
      // The stream was aborted during the flood.
    }
    await eventually(() => victim.isBlocked(id))
    expect(answered).toBeLessThanOrEqual(LIMITS.burst)
  })

  it('NET-5 pauses reading requests from a peer that does not read its responses', async () => {
    const { victim, attacker, id } = await victimAndAttacker()
    let answered = 0
    victim.handle(ECHO, { ...LIMITS, ratePerSecond: 1e6, burst: 1e6, concurrency: 1000 }, async () => {
      answered++
      return new Uint8Array(50_000)
    })
    const stream = await openRawRequestStream(attacker, victim.self)
    stream.pause()
    // 400 responses would be 20 MB. The victim stops reading once 2 MiB are queued beyond the stream's own buffer.
    const send = (from: number, to: number): void => {
      for (let i = from; i < to; i++) stream.send(request(i, utf8('x'), 1, 60_000))
    }
    // Requests that arrive together are all handled, so the rest follow once there is a backlog.
    send(0, 100)
    await waitForDelivery(attacker, victim.self)
    send(100, 400)
    await waitForDelivery(attacker, victim.self)
    expect(victim.isBlocked(id)).toBe(false)
    expect(answered).toBeLessThan(200)
    // Serving resumes as soon as the peer reads.
    stream.addEventListener('message', () => {})
    stream.resume()
    await eventually(() => answered === 400)
  })

  it('NET-5 skips an oversized request body and responds with mesh/too-large', async () => {
    const { victim, attacker } = await victimAndAttacker()
    let largest = 0
    victim.handle(ECHO, LIMITS, async ({ body }) => {
      largest = Math.max(largest, body.byteLength)
      return body
    })
    const stream = await openRawRequestStream(attacker, victim.self)
    const received: number[] = []
    stream.addEventListener('message', ({ data }) => received.push(...data.subarray()))
    stream.send(request(1, new Uint8Array(50_000)))
    stream.send(request(2, utf8('small')))
    await eventually(() => Buffer.from(received).includes('small'))
    expect(Buffer.from(received).includes('mesh/too-large')).toBe(true)
    expect(largest).toBe(5)
  })

  it('NET-5 fails a request whose response is oversized, malformed or missing', async () => {
    const { victim, attacker, id } = await victimAndAttacker()
    let answer: (stream: Stream) => void = () => {}
    for (const protocol of ['/askee/request/1', '/askee/request-bulk/1']) {
      await attacker.handle(protocol, (stream) => {
        stream.addEventListener('message', () => answer(stream))
      })
    }
    const ask = () => victim.request(id, ECHO, utf8('x'), { maxResponseBytes: 1000, timeout: 60_000 })
    let sentBytes = 0
    answer = (stream) => {
      stream.send(encodeFrameHead(FRAME_KINDS.answer, 1, new Uint8Array(0), 50_000_000))
      try {
        for (; sentBytes < 50_000_000; sentBytes += 65_536) stream.send(new Uint8Array(65_536))
      } catch {
        // The stream was aborted.
      }
    }
    await expect(ask()).rejects.toMatchObject({ code: 'mesh/too-large' })
    answer = (stream) => void stream.send(utf8('complete nonsense, longer than a header'))
    await expect(ask()).rejects.toMatchObject({ code: 'mesh/unreachable' })
    answer = (stream) =>
      void stream.send(encodeFrameHead(FRAME_KINDS.refusal, 1, new Uint8Array(300), 60_000_000))
    await expect(ask()).rejects.toMatchObject({ code: 'mesh/unreachable' })
    answer = (stream) => stream.abort(new Error('no'))
    await expect(ask()).rejects.toMatchObject({ code: 'mesh/unreachable' })
    answer = () => {}
    await expect(victim.request(id, ECHO, utf8('x'), { timeout: 100 })).rejects.toMatchObject({
      code: expect.stringMatching(/^mesh\/(timeout|unreachable)$/),
    })
  })
})

describe('per-peer limits', () => {
  const peer = 'peer' as NodeId

  it('NET-5 allows each peer its burst and then its sustained rate', async () => {
    const time = new VirtualTime()
    const use = createRequestLimiter({ ...LIMITS, ratePerSecond: 10, burst: 5, concurrency: 100 }, time)
    const enter = (): number => {
      let entered = 0
      for (let leave = use(peer); leave !== undefined; leave = use(peer)) {
        leave()
        entered++
      }
      return entered
    }
    expect(enter()).toBe(5)
    await time.advance(300)
    expect(enter()).toBe(3)
    await time.advance(60_000)
    expect(enter()).toBe(5)
    expect(use('other' as NodeId)).toBeDefined()
  })

  it('NET-5 blocks a peer temporarily when its decaying penalty points reach the limit', async () => {
    const time = new VirtualTime()
    const blocked: NodeId[] = []
    const offences = new PeerPenalties(time, systemMeshComponents().logger)
    offences.onBlock((id) => blocked.push(id))
    offences.penalize(peer, PENALTY_BAN_THRESHOLD - 1, 'test')
    await time.advance(1000)
    offences.penalize(peer, PENALTY_DECAY_PER_SECOND, 'test')
    expect(offences.isBlocked(peer)).toBe(false)
    offences.penalize(peer, 2, 'test')
    expect(offences.isBlocked(peer)).toBe(true)
    expect(blocked).toEqual([peer])
    await time.advance(PEER_BAN_MS - 1)
    expect(offences.isBlocked(peer)).toBe(true)
    await time.advance(1)
    expect(offences.isBlocked(peer)).toBe(false)
  })
})
