import {
  AskeeError,
  concat,
  type NodeId,
  type ProtocolLimits,
  type ProtocolName,
  silentLogger,
} from '@askee/core'
import { VirtualTime } from '@askee/core/testing'
import type { Stream } from '@libp2p/interface'
import { describe, expect, it, vi } from 'vitest'
import {
  FRAME_PROGRESS_BYTES,
  FRAME_TIMEOUT_MS,
  GUARANTEED_PEER_INBOUND_BYTES,
  MALFORMED_FRAME_PENALTY,
  MAX_FRAME_BYTES,
  MAX_PEER_INBOUND_BYTES,
  MAX_TOTAL_INBOUND_BYTES,
  PENALTY_BAN_THRESHOLD,
} from '../src/defaults.ts'
import { PeerPenalties } from '../src/peer-penalties.ts'
import { RequestChannel } from '../src/requests/channel.ts'
import { encodeFrameHead, encodeRequestHead, FRAME_KINDS } from '../src/requests/frames.ts'
import { serveRequestStream } from '../src/requests/inbound.ts'
import { InboundRequestQuota } from '../src/requests/inbound-quota.ts'
import { RequestDispatcher } from '../src/requests/serving.ts'

const peer = 'peer' as NodeId
const UPLOAD: ProtocolName = '/askee/test/upload/1'
const LIMITS: ProtocolLimits = {
  maxRequestBytes: MAX_PEER_INBOUND_BYTES,
  maxResponseBytes: 10,
  ratePerSecond: 1000,
  burst: 1000,
  concurrency: 1000,
}

/** A fake stream that records writes and lets a test inject incoming data. */
class StreamEnd extends EventTarget {
  status = 'open'
  readStatus = 'readable'
  aborted: string | undefined
  readonly sent: Uint8Array[] = []
  /** Whether the simulated peer reads what is sent. */
  reads = true
  send(bytes: Uint8Array): boolean {
    this.sent.push(bytes)
    return this.reads
  }
  get writeBufferLength(): number {
    return this.reads ? 0 : 1024 * 1024
  }
  abort(error: Error): void {
    this.aborted = error.message
    this.readStatus = 'closed'
    this.status = 'aborted'
  }
  async close(): Promise<void> {}
  arrive(bytes: Uint8Array): void {
    this.dispatchEvent(Object.assign(new Event('message'), { data: bytes }))
  }
}

function answering(quota?: InboundRequestQuota) {
  const time = new VirtualTime()
  const offences = new PeerPenalties(time, silentLogger)
  const dispatcher = new RequestDispatcher(time, silentLogger, offences)
  const gate = Promise.withResolvers<void>()
  dispatcher.handle(UPLOAD, LIMITS, async () => {
    await gate.promise
    return new Uint8Array(1)
  })
  const stream = () => {
    const end = new StreamEnd()
    serveRequestStream(
      peer,
      end as unknown as Stream,
      { dispatcher, offences, timers: time },
      quota ?? new InboundRequestQuota(),
    )
    return end
  }
  return { time, offences, stream, gate }
}

const upload = (id: number, bytes: number): Uint8Array =>
  encodeFrameHead(FRAME_KINDS.request, id, encodeRequestHead(UPLOAD, 600_000, 10), bytes)
const refused = (end: StreamEnd): boolean => Buffer.concat(end.sent).includes('mesh/rate-limited')
const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve))

describe('resource exhaustion by requests', () => {
  it('NET-5 aborts the stream of a peer that reads no responses', async () => {
    const { time, stream, gate } = answering()
    const end = stream()
    end.reads = false
    gate.resolve()
    end.arrive(concat(upload(1, 10), new Uint8Array(10)))
    await turn()
    expect(end.sent).toHaveLength(1)
    await time.advance(FRAME_TIMEOUT_MS - 1)
    expect(end.aborted).toBeUndefined()
    await time.advance(1)
    expect(end.aborted).toMatch(/the peer has read nothing/)
  })

  it('NET-5 fails outgoing requests when the peer stops reading them', async () => {
    const time = new VirtualTime()
    const end = new StreamEnd()
    end.reads = false
    const offences = new PeerPenalties(time, silentLogger)
    const channel = new RequestChannel(peer, end as unknown as Stream, offences, time)
    const ask = () =>
      channel.request(UPLOAD, new Uint8Array(10), { timeout: 3_600_000 }).catch((error) => error.code)
    const answer = ask()
    await time.advance(FRAME_TIMEOUT_MS + 10_000)
    expect(await answer).toBe('mesh/unreachable')
    expect(end.aborted).toMatch(/the peer has read nothing/)
    expect(await ask()).toBe('mesh/unreachable')
    expect(offences.isBlocked(peer)).toBe(false)
  })

  it('NET-5 sends only the error code in a refusal, never the error message', async () => {
    const time = new VirtualTime()
    const dispatcher = new RequestDispatcher(time, silentLogger, new PeerPenalties(time, silentLogger))
    dispatcher.handle(UPLOAD, LIMITS, async () => {
      throw new AskeeError('store/damaged', '/home/maria/.local/share/askee/consents.db is damaged')
    })
    const end = new StreamEnd()
    const parts = { dispatcher, offences: new PeerPenalties(time, silentLogger), timers: time }
    serveRequestStream(peer, end as unknown as Stream, parts, new InboundRequestQuota())
    end.arrive(concat(upload(1, 10), new Uint8Array(10)))
    await turn()
    const sent = Buffer.concat(end.sent).toString('latin1')
    expect(sent).toContain('store/damaged')
    expect(sent).not.toContain('maria')
  })

  it('NET-5 treats a cancel frame with a payload as malformed, without buffering it', () => {
    const { offences, stream } = answering()
    const before = process.memoryUsage().arrayBuffers
    const cancel = concat(
      encodeFrameHead(FRAME_KINDS.cancel, 1, new Uint8Array(0), MAX_FRAME_BYTES - 5),
      new Uint8Array(300),
    )
    const streams = Array.from({ length: Math.ceil(PENALTY_BAN_THRESHOLD / MALFORMED_FRAME_PENALTY) }, () =>
      stream(),
    )
    for (const end of streams) end.arrive(cancel)
    expect(process.memoryUsage().arrayBuffers - before).toBeLessThan(1_000_000)
    for (const end of streams) expect(end.aborted).toMatch(/cancel/)
    expect(offences.isBlocked(peer)).toBe(true)
  })

  it('NET-5 aborts a stream on which a message only trickles', async () => {
    const { time, stream } = answering()
    const bytes = 10 * FRAME_PROGRESS_BYTES
    const [header, body] = [stream(), stream()]
    header.arrive(upload(1, bytes).subarray(0, 3))
    body.arrive(concat(upload(1, bytes), new Uint8Array(300)))
    for (let second = 1; second < FRAME_TIMEOUT_MS / 1000; second++) {
      await time.advance(1000)
      body.arrive(new Uint8Array(1))
    }
    expect([header.aborted, body.aborted]).toEqual([undefined, undefined])
    await time.advance(1500)
    expect(header.aborted).toMatch(/still incomplete/)
    expect(body.aborted).toMatch(/still incomplete/)
  })

  it('NET-8 receives 1 MiB over a sixteenth of 0.5 Mbit/s', async () => {
    const { time, stream, gate } = answering()
    const end = stream()
    gate.resolve()
    end.arrive(upload(1, 16 * 65_536))
    for (let piece = 0; piece < 16; piece++) {
      await time.advance(17_000)
      end.arrive(new Uint8Array(65_536))
    }
    await turn()
    expect([end.aborted, end.sent.length]).toEqual([undefined, 1])
  })

  it('NET-8 does not penalize an outage in the middle of a request or a response', async () => {
    const { time, stream, offences } = answering()
    const penalize = vi.spyOn(offences, 'penalize')
    const [inbound, outbound] = [stream(), new StreamEnd()]
    const channel = new RequestChannel(peer, outbound as unknown as Stream, offences, time)
    const answer = channel.request(UPLOAD, new Uint8Array(1), { timeout: 600_000 }).catch(({ code }) => code)
    inbound.arrive(upload(1, 1000))
    outbound.arrive(encodeFrameHead(FRAME_KINDS.answer, 1, new Uint8Array(300), 1000))
    await time.advance(FRAME_TIMEOUT_MS)
    expect(await answer).toBe('mesh/unreachable')
    expect(inbound.aborted).toMatch(/still incomplete/)
    expect(penalize).not.toHaveBeenCalled()
  })

  it('NET-5 keeps a stream open as long as each of its messages arrives in time', async () => {
    const { time, stream } = answering()
    const end = stream()
    for (let id = 1; id < 10; id++) {
      end.arrive(concat(upload(id, 1000), new Uint8Array(600)))
      await time.advance(FRAME_TIMEOUT_MS * 0.9)
      end.arrive(concat(new Uint8Array(400), upload(id + 100, 10).subarray(0, 5)))
      await time.advance(FRAME_TIMEOUT_MS * 0.9)
      end.arrive(concat(upload(id + 100, 10).subarray(5), new Uint8Array(10)))
    }
    expect(end.aborted).toBeUndefined()
  })

  it('NET-5 counts a peer’s unanswered requests on all its streams against one byte quota', async () => {
    const { stream, gate } = answering(new InboundRequestQuota())
    const third = Math.floor(MAX_PEER_INBOUND_BYTES / 3)
    const [a, b, c, d] = [stream(), stream(), stream(), stream()] as const
    a.arrive(concat(upload(1, third), new Uint8Array(third)))
    b.arrive(concat(upload(1, third), new Uint8Array(300)))
    c.arrive(concat(upload(1, third + 1000), new Uint8Array(300)))
    await turn()
    expect([a, b, c].map(refused)).toEqual([false, false, true])
    gate.resolve()
    await turn()
    d.arrive(concat(upload(1, third + 1000), new Uint8Array(300)))
    await turn()
    expect(refused(d)).toBe(false)
    // A stream that closes mid-request also releases its quota.
    d.dispatchEvent(new Event('close'))
    b.dispatchEvent(new Event('close'))
    const e = stream()
    e.arrive(concat(upload(1, LIMITS.maxRequestBytes), new Uint8Array(300)))
    await turn()
    expect(refused(e)).toBe(false)
  })

  it('NET-5 still accepts a guaranteed number of request bytes from each peer when the shared quota is exhausted', () => {
    const quota = new InboundRequestQuota()
    for (let i = 0; i < MAX_TOTAL_INBOUND_BYTES / MAX_PEER_INBOUND_BYTES; i++) {
      expect(quota.take(`p${i}` as NodeId, MAX_PEER_INBOUND_BYTES)).toBeDefined()
    }
    expect(quota.take('late' as NodeId, GUARANTEED_PEER_INBOUND_BYTES + 1)).toBeUndefined()
    expect(quota.take('late' as NodeId, GUARANTEED_PEER_INBOUND_BYTES)).toBeDefined()
    expect(quota.take('late' as NodeId, 1)).toBeUndefined()
  })
})
