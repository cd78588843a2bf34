import { AskeeError, concat, utf8 } from '@askee/core'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { MAX_FRAME_BYTES } from '../src/defaults.ts'
import {
  decodeRefusal,
  decodeRequestHead,
  encodeFrameHead,
  encodeRefusal,
  encodeRequestHead,
  FRAME_KINDS,
  type FrameHead,
  FrameReader,
} from '../src/requests/frames.ts'

type Seen = { kind: number; id: number; payload: Uint8Array }

function collector(skip: (head: FrameHead) => boolean = () => false) {
  const seen: Seen[] = []
  const opened: FrameHead[] = []
  const reader = new FrameReader({
    open(head) {
      opened.push({ ...head, peek: Uint8Array.from(head.peek) })
      return skip(head) ? 'skip' : 'keep'
    },
    frame: ({ kind, id }, payload) => seen.push({ kind, id, payload: Uint8Array.from(payload) }),
  })
  return { seen, opened, reader }
}

const frame = (kind: number, id: number, payload: Uint8Array): Uint8Array =>
  concat(encodeFrameHead(kind, id, new Uint8Array(0), payload.byteLength), payload)

/** Splits `bytes` at the given offsets. */
function pieces(bytes: Uint8Array, cuts: readonly number[]): Uint8Array[] {
  const places = [...new Set(cuts.map((cut) => cut % (bytes.byteLength + 1)))].sort((a, b) => a - b)
  return [...places, bytes.byteLength].map((end, i) => bytes.slice(i === 0 ? 0 : places[i - 1], end))
}

const frames = fc.array(
  fc.record({
    kind: fc.integer({ min: 1, max: 4 }),
    id: fc.integer({ min: 0, max: 0xffff_ffff }),
    payload: fc.oneof(fc.uint8Array({ maxLength: 30 }), fc.uint8Array({ minLength: 255, maxLength: 800 })),
  }),
  { minLength: 1, maxLength: 6 },
)

describe('request stream frames', () => {
  it('NET-5 reassembles frames regardless of how the stream is split into chunks', async () => {
    await fc.assert(
      fc.property(frames, fc.array(fc.nat(), { maxLength: 30 }), (list, cuts) => {
        const { seen, reader } = collector()
        const bytes = concat(...list.map(({ kind, id, payload }) => frame(kind, id, payload)))
        for (const piece of pieces(bytes, cuts)) reader.push(piece)
        expect(seen).toEqual(list)
      }),
      { numRuns: 200 },
    )
  })

  it('NET-5 skips unwanted frames and reads the next one', async () => {
    await fc.assert(
      fc.property(frames, fc.array(fc.nat(), { maxLength: 30 }), (list, cuts) => {
        const { seen, opened, reader } = collector(({ id }) => id % 2 === 1)
        const bytes = concat(...list.map(({ kind, id, payload }) => frame(kind, id, payload)))
        for (const piece of pieces(bytes, cuts)) reader.push(piece)
        expect(seen).toEqual(list.filter(({ id }) => id % 2 === 0))
        expect(opened.map(({ payloadBytes }) => payloadBytes)).toEqual(
          list.map(({ payload }) => payload.byteLength),
        )
      }),
      { numRuns: 100 },
    )
  })

  it('NET-5 rejects an invalid frame length as soon as the prefix is complete', () => {
    for (const length of [0, 4, MAX_FRAME_BYTES + 1, 0xffff_ffff]) {
      const { reader } = collector()
      const bytes = new Uint8Array(4)
      new DataView(bytes.buffer).setUint32(0, length)
      reader.push(bytes.subarray(0, 3))
      expect(() => reader.push(bytes.subarray(3))).toThrow(AskeeError)
    }
  })

  it('NET-5 allocates memory for the bytes received, not for the length that a header claims', () => {
    const { reader } = collector()
    const before = process.memoryUsage().arrayBuffers
    reader.push(encodeFrameHead(FRAME_KINDS.answer, 1, new Uint8Array(300), MAX_FRAME_BYTES - 400))
    expect(process.memoryUsage().arrayBuffers - before).toBeLessThan(1_000_000)
  })

  it('NET-5 throws only AskeeError on random input', async () => {
    await fc.assert(
      fc.property(fc.array(fc.uint8Array({ maxLength: 400 }), { maxLength: 10 }), (chunks) => {
        const { reader } = collector()
        try {
          for (const chunk of chunks) reader.push(chunk)
        } catch (error) {
          expect(error).toBeInstanceOf(AskeeError)
        }
      }),
      { numRuns: 200 },
    )
  })

  it('NET-5 round-trips the protocol, timeout and size limit of a request', () => {
    const head = encodeRequestHead('/askee/compute/offer/2', 1234.4, 99)
    expect(decodeRequestHead(concat(head, utf8('body')))).toEqual({
      protocol: '/askee/compute/offer/2',
      timeout: 1234,
      maxResponseBytes: 99,
      bodyOffset: head.byteLength,
    })
    for (let length = 0; length < head.byteLength; length++) {
      expect(() => decodeRequestHead(head.subarray(0, length))).toThrow(AskeeError)
    }
  })

  it('NET-5 round-trips the error code of a refusal', () => {
    const bytes = encodeRefusal('handler', 'consent/missing')
    expect(decodeRefusal(bytes)).toEqual({ origin: 'handler', code: 'consent/missing' })
    expect(() => decodeRefusal(bytes.subarray(0, 10))).toThrow(AskeeError)
    expect(() => decodeRefusal(Uint8Array.of(0, 2, 0xff, 0xff))).toThrow(AskeeError)
    expect(FRAME_KINDS.refusal).toBe(3)
    expect(decodeRefusal(encodeRefusal('handler', 'internal')).code).toBe('internal')
  })

  it.each([
    '',
    'no code',
    'consent/missing\n',
    '\u001b[2Jconsent/missing',
    'consent/Missing',
    'consent/',
    '/missing',
    'a/b/c',
  ])('NET-5 rejects a refusal whose code is not a valid error code: %j', (code) => {
    expect(() => decodeRefusal(encodeRefusal('handler', code))).toThrow(AskeeError)
  })
})
