import type { KeyObject } from 'node:crypto'
import { concat, systemRandom as random, toHex, utf8 } from '@askee/core'
import { VirtualTime } from '@askee/core/testing'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { createIdentity } from '../src/index.ts'
import { hashMessageDigests, type SessionCheckpoint, signCheckpoint } from '../src/sessions/checkpoint.ts'
import { encryptAllLayers } from '../src/sessions/cipher.ts'
import {
  FRAME_HEADER_BYTES,
  FRAME_KINDS,
  joinHeaderAndCiphertext,
  parseFrame,
} from '../src/sessions/frame.ts'
import { CHECKPOINT_INTERVAL_MESSAGES, CHECKPOINT_PERIOD, FLUSH_DELAY } from '../src/sessions/ledgers.ts'
import { ReplayWindow } from '../src/sessions/replay-window.ts'
import {
  createEphemeralKeys,
  deriveSessionKeys,
  type SessionKeyDerivationContext,
} from '../src/sessions/schedule.ts'
import {
  alterFrameHeader,
  createTestFrameContent,
  encryptTestRequest,
  exchangeCheckpoints,
  forgeFrame,
  MINUTE,
  receiveFrame,
  TEST_MESSAGE_TYPE,
  TEST_START_TIME,
  thrownErrorCode,
} from './support/session-frames.ts'
import { createSessionPair, type SessionPair } from './support/session-pair.ts'

/** Builds a session message from the initiator that carries a deliberately invalid checkpoint. */
function withCheckpoint(
  pair: SessionPair,
  change: Partial<SessionCheckpoint>,
  by = pair.alice,
  leaves?: Uint8Array,
  seq = 2,
): Uint8Array {
  const { sid, conv, handshake } = pair.a.context
  const own = leaves ?? new Uint8Array(32)
  const document = signCheckpoint(by, {
    sid,
    conv,
    to: pair.bob.id,
    direction: 0,
    handshake,
    first: 1,
    last: 1,
    root: hashMessageDigests(own),
    at: TEST_START_TIME,
    ...change,
  })
  return forgeFrame(pair, { seq, checkpoint: true }, createTestFrameContent({ document, leaves: own }))
}

describe('a session', () => {
  it.each(['single', 'double'] as const)('MSG-1 encrypts messages with %s-layer encryption', (layers) => {
    const { a, b } = createSessionPair(new VirtualTime(TEST_START_TIME), { layers })
    const question = encryptTestRequest(a)
    const { seq, body } = receiveFrame(b, question)
    expect(body).toEqual(utf8('meet at noon'))
    const answer = b.seal(FRAME_KINDS.answer, TEST_MESSAGE_TYPE, utf8('with pleasure'), seq).bytes
    expect(receiveFrame(a, answer)).toMatchObject({ re: seq, body: utf8('with pleasure') })
    for (const bytes of [question, answer]) {
      expect(Buffer.from(bytes).toString('latin1')).not.toMatch(/noon|pleasure|text/)
    }
  })

  it('MSG-2 needs the keys of both encryption layers to decrypt a double-layer message', () => {
    const { a, b, keys } = createSessionPair(new VirtualTime(TEST_START_TIME), { layers: 'double' })
    const question = encryptTestRequest(a)
    const [outer, inner] = keys[0]
    expect([outer?.cipher, inner?.cipher]).toEqual(['aes-256-gcm', 'chacha20-poly1305'])
    expect(outer?.key.equals(inner?.key as KeyObject)).toBe(false)
    const header = question.subarray(0, FRAME_HEADER_BYTES)
    const single = joinHeaderAndCiphertext(
      header,
      encryptAllLayers(keys[0].slice(0, 1), 1, header, random.bytes(40)),
    )
    const frame = { ...parseFrame(question), sealed: single.subarray(FRAME_HEADER_BYTES) }
    expect(thrownErrorCode(() => b.decrypt(frame))).toBe('session/unreadable')
  })

  const other = (): Uint8Array => encryptTestRequest(createSessionPair(new VirtualTime(TEST_START_TIME)).a)
  const hostile: [string, string, (pair: SessionPair) => Uint8Array][] = [
    [
      'a replay',
      'session/replay',
      ({ a, b }) => {
        const bytes = encryptTestRequest(a)
        receiveFrame(b, bytes)
        return bytes
      },
    ],
    [
      'one that was overtaken',
      'session/reordered',
      ({ a, b }) => {
        const first = encryptTestRequest(a)
        receiveFrame(b, encryptTestRequest(a))
        return first
      },
    ],
    ['one that is cut', 'session/cut', ({ a }) => encryptTestRequest(a).slice(0, -1)],
    ['one with more behind it', 'session/cut', ({ a }) => concat(encryptTestRequest(a), Uint8Array.of(0))],
    [
      'less than a header',
      'session/malformed',
      ({ a }) => encryptTestRequest(a).slice(0, FRAME_HEADER_BYTES - 1),
    ],
    [
      'another version',
      'session/malformed',
      ({ a }) => concat(Uint8Array.of(9), encryptTestRequest(a).slice(1)),
    ],
    [
      'its own message, sent back',
      'session/direction',
      ({ b }) => b.seal(FRAME_KINDS.answer, TEST_MESSAGE_TYPE, utf8('x'), 1).bytes,
    ],
    [
      'one turned to the other direction',
      'session/direction',
      ({ a }) => alterFrameHeader(encryptTestRequest(a), { direction: 1 }),
    ],
    [
      'one of another session',
      'session/unreadable',
      ({ a }) => alterFrameHeader(other(), { sid: a.context.sid }),
    ],
    [
      'a stripped checkpoint flag',
      'session/unreadable',
      ({ a }) => alterFrameHeader(encryptTestRequest(a), { checkpoint: true }),
    ],
    [
      'a later sequence',
      'session/unreadable',
      ({ a }) => alterFrameHeader(encryptTestRequest(a), { seq: 9 }),
    ],
    [
      'a younger date',
      'session/unreadable',
      ({ a }) => alterFrameHeader(encryptTestRequest(a), { ts: TEST_START_TIME + MINUTE }),
    ],
    [
      'one of a clock that is behind',
      'session/stale',
      (pair) => forgeFrame(pair, { ts: TEST_START_TIME - 5 * MINUTE - 1 }),
    ],
    [
      'one of a clock that is ahead',
      'session/future',
      (pair) => forgeFrame(pair, { ts: TEST_START_TIME + 5 * MINUTE + 1 }),
    ],
    [
      'one that expired',
      'session/expired',
      (pair) => forgeFrame(pair, { ts: TEST_START_TIME - 1000, life: 999 }),
    ],
    [
      'an answer to who asked nothing',
      'session/kind',
      (pair) => forgeFrame(pair, { kind: FRAME_KINDS.answer }),
    ],
    ['sequence 0', 'session/reordered', (pair) => forgeFrame(pair, { seq: 0 })],
    ['another type', 'session/type', ({ a }) => a.seal(FRAME_KINDS.request, 'text/2', utf8('x')).bytes],
    ['an empty content', 'session/malformed', (pair) => forgeFrame(pair, {}, new Uint8Array(0))],
    [
      'a type that is longer than all',
      'session/malformed',
      (pair) => forgeFrame(pair, {}, Uint8Array.of(200, 1)),
    ],
    ['a type that is no text', 'session/malformed', (pair) => forgeFrame(pair, {}, Uint8Array.of(1, 0xff))],
    [
      'a checkpoint signed by somebody else',
      'session/checkpoint-signature',
      (pair) => withCheckpoint(pair, {}, createIdentity(random)),
    ],
    [
      'a checkpoint without a signature',
      'session/checkpoint-signature',
      (pair) =>
        forgeFrame(
          pair,
          { checkpoint: true },
          createTestFrameContent({ document: new Uint8Array(0), leaves: new Uint8Array(0) }),
        ),
    ],
    [
      'a checkpoint of other leaves',
      'session/checkpoint-leaves',
      (pair) => withCheckpoint(pair, { root: random.bytes(32) }),
    ],
    ['a checkpoint of more leaves', 'session/checkpoint-leaves', (pair) => withCheckpoint(pair, { last: 9 })],
    [
      'a checkpoint of another session',
      'session/checkpoint-other',
      (pair) => withCheckpoint(pair, { handshake: random.bytes(32) }),
    ],
    [
      'a checkpoint for somebody else',
      'session/checkpoint-other',
      (pair) => withCheckpoint(pair, { to: createIdentity(random).id }),
    ],
    [
      'a checkpoint of the other direction',
      'session/checkpoint-other',
      (pair) => withCheckpoint(pair, { direction: 1 }),
    ],
    [
      'a checkpoint of what was not said yet',
      'session/checkpoint-ahead',
      (pair) => withCheckpoint(pair, { last: 2 }, pair.alice, new Uint8Array(64)),
    ],
    [
      'a checkpoint that leaves messages out',
      'session/checkpoint-gap',
      (pair) => withCheckpoint(pair, { first: 2, last: 2 }, pair.alice, undefined, 3),
    ],
    [
      'a checkpoint that says something else',
      'session/checkpoint-mismatch',
      (pair) => {
        receiveFrame(pair.b, forgeFrame(pair, { seq: 1 }))
        return withCheckpoint(pair, {}, pair.alice, random.bytes(32))
      },
    ],
  ]
  it.each(hostile)('MSG-1 refuses %s with the error %s', (_, code, attack) => {
    const pair = createSessionPair(new VirtualTime(TEST_START_TIME))
    expect(thrownErrorCode(() => receiveFrame(pair.b, attack(pair)))).toBe(code)
    const isFatal = code.startsWith('session/checkpoint-')
    expect(pair.b.ended).toBe(isFatal ? code : undefined)
    if (isFatal) expect(thrownErrorCode(() => encryptTestRequest(pair.b))).toBe('session/ended')
  })

  it('MSG-1 rejects a message with any bit flipped', async () => {
    const pair = createSessionPair(new VirtualTime(TEST_START_TIME))
    const bytes = encryptTestRequest(pair.a)
    const at = fc.nat(bytes.byteLength * 8 - 1)
    await fc.assert(
      fc.property(at, (bit) => {
        const changed = Uint8Array.from(bytes)
        changed[bit >> 3] = (changed[bit >> 3] as number) ^ (1 << (bit & 7))
        const code = thrownErrorCode(() => receiveFrame(pair.b, changed))
        // A wrong session ID or version is detected before decryption.
        return code !== 'opened' && pair.b.ended === undefined
      }),
      { numRuns: 300 },
    )
    expect(thrownErrorCode(() => receiveFrame(pair.b, bytes))).toBe('opened')
  })

  it('MSG-1 accepts each sequence number once, and none that is behind the replay window', async () => {
    const sequences = fc.array(fc.integer({ min: 1, max: 40 }), { maxLength: 60 })
    await fc.assert(
      fc.property(fc.integer({ min: 0, max: 12 }), sequences, (size, seqs) => {
        const window = new ReplayWindow(size)
        const taken = new Set<number>()
        let top = 0
        for (const seq of seqs) {
          const isFresh = !taken.has(seq) && seq >= top - size
          expect(thrownErrorCode(() => window.claim(seq)) === 'opened').toBe(isFresh)
          if (isFresh) taken.add(seq)
          if (isFresh) top = Math.max(top, seq)
        }
      }),
      { numRuns: 200 },
    )
  })

  it('MSG-1 accepts messages in any order, except duplicates and those behind the replay window', async () => {
    const delivery = fc.record({ delay: fc.nat(20), copies: fc.constantFrom(0, 1, 1, 1, 2) })
    await fc.assert(
      fc.property(fc.array(delivery, { minLength: 150, maxLength: 400 }), (plan) => {
        const { a, b } = createSessionPair(new VirtualTime(TEST_START_TIME), { window: 32 })
        const due = plan.flatMap(({ delay, copies }, i) => {
          const bytes = encryptTestRequest(a, `message ${i}`)
          return Array.from({ length: copies }, (_, copy) => ({ i, at: i + delay + 5 * copy, bytes }))
        })
        const arrived = new Set<number>()
        for (const { i, bytes } of due.toSorted((x, y) => x.at - y.at)) {
          const code = thrownErrorCode(() => receiveFrame(b, bytes))
          expect(code).toBe(arrived.has(i) ? 'session/replay' : 'opened')
          arrived.add(i)
        }
        expect(b.ended).toBeUndefined()
        expect(arrived.size).toBe(plan.filter(({ copies }) => copies > 0).length)
      }),
      { numRuns: 15 },
    )
  })

  it('MSG-1 derives different keys if any input to the handshake differs', () => {
    const [own, theirs] = [createEphemeralKeys('double'), createEphemeralKeys('double')]
    const context: SessionKeyDerivationContext = {
      sid: '0'.repeat(32),
      conv: 'talk',
      layers: 'double',
      initiator: createIdentity(random).id,
      responder: createIdentity(random).id,
      initiatorKid: '1'.repeat(32),
      responderKid: '2'.repeat(32),
      handshake: new Uint8Array(32),
    }
    const secrets = [random.bytes(32), random.bytes(32)] as const
    const peerShare = { share: theirs.publicKey, innerShare: theirs.innerKey, secret: secrets[1] }
    const changes: Partial<SessionKeyDerivationContext>[] = [
      {},
      { sid: 'f'.repeat(32) },
      { conv: 'walk' },
      { layers: 'single' },
      { initiator: context.responder },
      { responder: context.initiator },
      { initiatorKid: '3'.repeat(32) },
      { responderKid: '3'.repeat(32) },
      { handshake: new Uint8Array(32).fill(1) },
    ]
    const all = changes.flatMap((change) => {
      const keys = deriveSessionKeys({ ...context, ...change }, own, peerShare, secrets)
      return [...keys[0], ...keys[1]].map(({ key }) => toHex(key.export()))
    })
    const [one, two] = secrets
    const swapped = deriveSessionKeys(context, own, peerShare, [two, one])
    all.push(...swapped[0].map(({ key }) => toHex(key.export())))
    expect(new Set(all).size).toBe(all.length)
    const zero = { ...peerShare, share: new Uint8Array(32) }
    expect(thrownErrorCode(() => deriveSessionKeys(context, own, zero, secrets))).toBe('session/share')
    const single = { ...peerShare, innerShare: null }
    expect(thrownErrorCode(() => deriveSessionKeys(context, own, single, secrets))).toBe('session/share')
  })
})

describe('session checkpoints', () => {
  it(`MSG-1 are signed every ${CHECKPOINT_INTERVAL_MESSAGES} messages`, () => {
    const { a, b } = createSessionPair(new VirtualTime(TEST_START_TIME))
    const sent = Array.from({ length: CHECKPOINT_INTERVAL_MESSAGES + 1 }, () => encryptTestRequest(a))
    for (const bytes of sent) receiveFrame(b, bytes)
    const signed = sent.map((bytes) => parseFrame(bytes).checkpoint)
    expect(signed).toEqual([...Array(CHECKPOINT_INTERVAL_MESSAGES).fill(false), true])
    // After the acknowledgment, the next checkpoint starts behind it.
    receiveFrame(a, b.seal(FRAME_KINDS.answer, TEST_MESSAGE_TYPE, utf8('')).bytes)
    expect(a.wantsFlush).toBe(false)
    expect(b.ended).toBeUndefined()
  })

  it.each([45_000, 60_000, 110_000])(
    'NET-7 need no extra messages with a heartbeat every %i ms',
    async (period) => {
      const time = new VirtualTime(TEST_START_TIME)
      const { a, b } = createSessionPair(time)
      for (let beat = 0; beat < 10; beat++) {
        receiveFrame(b, encryptTestRequest(a))
        receiveFrame(a, b.seal(FRAME_KINDS.answer, TEST_MESSAGE_TYPE, new Uint8Array(), beat + 1).bytes)
        await time.advance(period)
        expect([a.wantsFlush, a.isUnsigned, b.isUnsigned]).toEqual([false, false, false])
      }
    },
  )

  it('MSG-1 get a message of their own after two minutes, and count as overdue after three minutes', async () => {
    const time = new VirtualTime(TEST_START_TIME)
    const { a, b } = createSessionPair(time)
    receiveFrame(b, encryptTestRequest(a))
    expect(a.wantsFlush).toBe(false)
    await time.advance(FLUSH_DELAY)
    expect([a.wantsFlush, b.wantsFlush, b.isUnsigned]).toEqual([true, true, false])
    exchangeCheckpoints({ a, b })
    await time.advance(FLUSH_DELAY)
    expect([a.wantsFlush, b.wantsFlush]).toEqual([false, false])
    receiveFrame(b, encryptTestRequest(a))
    await time.advance(3 * CHECKPOINT_PERIOD + 1)
    expect(b.isUnsigned).toBe(true)
  })

  it('MSG-1 must arrive before too many unsigned messages accumulate, or the session ends', () => {
    const pair = createSessionPair(new VirtualTime(TEST_START_TIME))
    let seq = 0
    const next = (): string => thrownErrorCode(() => receiveFrame(pair.b, forgeFrame(pair, { seq: ++seq })))
    while (seq < 4 * CHECKPOINT_INTERVAL_MESSAGES) expect(next()).toBe('opened')
    expect(next()).toBe('session/unsigned')
    expect(pair.b.ended).toBe('session/unsigned')
  })

  it('MSG-1 may cover only a limited number of messages that have not arrived yet', () => {
    const pair = createSessionPair(new VirtualTime(TEST_START_TIME), { window: 1024 })
    const { alice, b } = pair
    const vouch = (first: number, last: number, seq: number): string => {
      const leaves = random.bytes(32 * (last - first + 1))
      return thrownErrorCode(() =>
        receiveFrame(
          b,
          withCheckpoint(pair, { first, last, root: hashMessageDigests(leaves) }, alice, leaves, seq),
        ),
      )
    }
    expect(vouch(1, 256, 300)).toBe('opened')
    expect(vouch(257, 257, 301)).toBe('session/checkpoint-ahead')
    expect(b.ended).toBe('session/checkpoint-ahead')
  })

  it('MSG-1 must be acknowledged, or the sender stops sending', () => {
    const { a } = createSessionPair(new VirtualTime(TEST_START_TIME))
    for (let i = 0; i < 4 * CHECKPOINT_INTERVAL_MESSAGES; i++) encryptTestRequest(a)
    expect(thrownErrorCode(() => encryptTestRequest(a))).toBe('session/unacknowledged')
    expect(thrownErrorCode(() => encryptTestRequest(a))).toBe('session/ended')
  })

  it('MSG-1 expose a forged message that arrives after the checkpoint that covers its sequence number', () => {
    const pair = createSessionPair(new VirtualTime(TEST_START_TIME), { window: 1024 })
    const { a, b } = pair
    const late = encryptTestRequest(a, 'late')
    for (let i = 0; i < CHECKPOINT_INTERVAL_MESSAGES; i++) receiveFrame(b, encryptTestRequest(a))
    expect(receiveFrame(b, late).body).toEqual(utf8('late'))
    const again = createSessionPair(new VirtualTime(TEST_START_TIME), { window: 1024 })
    encryptTestRequest(again.a, 'late')
    for (let i = 0; i < CHECKPOINT_INTERVAL_MESSAGES; i++) receiveFrame(again.b, encryptTestRequest(again.a))
    expect(thrownErrorCode(() => receiveFrame(again.b, forgeFrame(again, { seq: 1 })))).toBe(
      'session/checkpoint-mismatch',
    )
  })
})
