import { systemRandom as random } from '@askee/core'
import { VirtualTime } from '@askee/core/testing'
import { describe, expect, it } from 'vitest'
import { FRAME_KINDS, type FrameHeader } from '../src/sessions/frame.ts'
import { CHECKPOINT_PERIOD, FLUSH_DELAY } from '../src/sessions/ledgers.ts'
import {
  createTestFrameContent,
  encryptTestRequest,
  exchangeCheckpoints,
  forgeFrame,
  MINUTE,
  receiveFrame,
  TEST_START_TIME,
  thrownErrorCode,
} from './support/session-frames.ts'
import { createSessionPair } from './support/session-pair.ts'

describe('an attacker with the session keys but not the identity key', () => {
  it('MSG-1 is detected at the next session checkpoint after replacing a message', async () => {
    const time = new VirtualTime(TEST_START_TIME)
    const pair = createSessionPair(time, { window: 64 })
    const { a, b } = pair
    receiveFrame(b, encryptTestRequest(a))
    expect(thrownErrorCode(() => receiveFrame(b, forgeFrame(pair, { seq: 2, ts: time.now() })))).toBe(
      'opened',
    )
    // The real sender's message with that sequence is rejected, and resent with another.
    expect(thrownErrorCode(() => receiveFrame(b, encryptTestRequest(a)))).toBe('session/replay')
    receiveFrame(b, encryptTestRequest(a))
    await time.advance(FLUSH_DELAY)
    expect(a.wantsFlush).toBe(true)
    expect(thrownErrorCode(() => exchangeCheckpoints(pair))).toBe('session/checkpoint-mismatch')
    expect(thrownErrorCode(() => receiveFrame(b, forgeFrame(pair, { seq: 9, ts: time.now() })))).toBe(
      'session/ended',
    )
  })

  it.each([40, 2 ** 40])(
    'MSG-1 is detected within three minutes even if the forged message skips ahead to sequence number %i',
    async (ahead) => {
      const time = new VirtualTime(TEST_START_TIME)
      const pair = createSessionPair(time, { window: 64 })
      const { a, b } = pair
      receiveFrame(b, encryptTestRequest(a))
      expect(thrownErrorCode(() => receiveFrame(b, forgeFrame(pair, { seq: ahead, ts: time.now() })))).toBe(
        'opened',
      )
      for (let minute = 0; minute < 3 && b.ended === undefined; minute++) {
        await time.advance(CHECKPOINT_PERIOD)
        // Whether the real sender's messages are still accepted depends on how far ahead the attacker is.
        thrownErrorCode(() => exchangeCheckpoints(pair))
      }
      await time.advance(1)
      expect(b.isUnsigned).toBe(true)
    },
  )

  it('MSG-1 can impersonate the peer for at most three minutes, with any kind of message', async () => {
    const time = new VirtualTime(TEST_START_TIME)
    const pair = createSessionPair(time, { window: 64 })
    const { a, b } = pair
    let seq = 1
    receiveFrame(b, encryptTestRequest(a))
    exchangeCheckpoints(pair)
    seq += 1
    const sendForged = (change: Partial<FrameHeader>, content = createTestFrameContent()): string =>
      thrownErrorCode(() =>
        receiveFrame(b, forgeFrame(pair, { seq: ++seq, ts: time.now(), ...change }, content)),
      )
    // A checkpoint-only frame would never become overdue.
    for (const kind of [FRAME_KINDS.flush, FRAME_KINDS.flushed, FRAME_KINDS.answer]) {
      expect(sendForged({ kind })).toBe('session/kind')
    }
    const begun = time.now()
    while (!b.isUnsigned) {
      expect(sendForged({})).toBe('opened')
      await time.advance(10_000)
    }
    expect(time.now() - begun).toBeLessThanOrEqual(3 * CHECKPOINT_PERIOD + 10_000)
    const forgery = createTestFrameContent({ document: random.bytes(200), leaves: new Uint8Array(32) })
    expect(sendForged({ checkpoint: true }, forgery)).toBe('session/checkpoint-signature')
    expect(b.ended).toBe('session/checkpoint-signature')
  })
})

describe('session age', () => {
  it('MSG-1 a session ends after two hours, whether or not it was renewed', async () => {
    const time = new VirtualTime(TEST_START_TIME)
    const { a, b } = createSessionPair(time)
    await time.advance(60 * MINUTE - 1)
    expect(a.wantsRenewal).toBe(false)
    await time.advance(1)
    expect(a.wantsRenewal).toBe(true)
    await time.advance(60 * MINUTE - 1)
    const underway = encryptTestRequest(a)
    await time.advance(1)
    expect(thrownErrorCode(() => receiveFrame(b, underway))).toBe('session/ended')
    expect(thrownErrorCode(() => encryptTestRequest(a))).toBe('session/ended')
  })

  it.each([
    ['the wall clock is set back', -23, 0],
    ['the monotonic clock stops during system sleep', 0, -23],
  ])('MSG-1 a session still expires when %s', async (_, wall, monotonic) => {
    const time = new VirtualTime(TEST_START_TIME)
    const off = { wall: 0, monotonic: 0 }
    const clock = {
      now: () => time.now() + off.wall,
      monotonic: () => time.monotonic() + off.monotonic,
    }
    const { a } = createSessionPair(clock)
    await time.advance(24 * 60 * MINUTE)
    Object.assign(off, { wall: 60 * MINUTE * wall, monotonic: 60 * MINUTE * monotonic })
    expect(a.wantsRenewal).toBe(true)
    expect(a.ended).toBe('too-old')
  })
})
