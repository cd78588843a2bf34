import { systemClock, systemRandom } from '@askee/core'
import { benchmarkSize } from '@askee/core/testing'
import { createIdentity, type MessageEncoding, verifySignature } from '../src/index.ts'
import { FRAME_KINDS, parseFrame } from '../src/sessions/frame.ts'
import { createSessionPair } from '../test/support/session-pair.ts'

/** Throughput and latency of verifying, decrypting and recording session messages. */
export interface SessionBenchmarkResult {
  /** Messages per CPU second, as the median of interleaved rounds. */
  readonly opened: number
  /** 99th percentile of the time from receiving a message's bytes to having its decrypted body, in milliseconds. */
  readonly p99: number
  /** Bare Ed25519 verifications of the same bytes per CPU second, as a baseline. */
  readonly rawVerified: number
  readonly rawP99: number
  /** 99th percentile of the milliseconds needed to verify 100 signatures, to show what signing every message would cost. */
  readonly hundredP99: number
}

const BODY_BYTES = 1024
const ROUNDS = benchmarkSize(9, 1)
const TYPE = 'bench/1'
const EXPECTED_REQUEST = { typ: TYPE, kinds: [FRAME_KINDS.request] }
const EXPECTED_RESPONSE = { typ: TYPE, kinds: [FRAME_KINDS.answer] }

/**
 * Measures how fast session messages are verified and decrypted.
 * @param forms the message encoding that each of the two peers uses; by default both use the plain encoding
 * @param messages the number of messages per round
 */
export function benchmarkSessions(
  forms?: readonly [MessageEncoding, MessageEncoding],
  messages = benchmarkSize(2000, 100),
): SessionBenchmarkResult {
  const { a, b, alice } = createSessionPair(systemClock, {
    window: 1024,
    ...(forms === undefined ? {} : { forms }),
  })
  const body = systemRandom.bytes(BODY_BYTES)
  const signature = alice.sign(body)
  const other = createIdentity(systemRandom)
  if (
    !verifySignature(alice.publicKey, body, signature) ||
    verifySignature(other.publicKey, body, signature)
  ) {
    throw new Error('the reference verifies nothing')
  }
  const open = (bytes: Uint8Array): number => {
    const frame = parseFrame(bytes)
    return b.accept(frame, b.decrypt(frame), EXPECTED_REQUEST).seq
  }
  const rounds: { opened: Sample; raw: Sample; hundred: Sample }[] = []
  // The first round is a warm-up.
  for (let round = 0; round <= ROUNDS; round++) {
    const frames: Uint8Array[] = []
    const opened = sample(messages, 100, {
      // Seal in batches of 100, so that checkpoints can be acknowledged in between.
      prepare: () => {
        for (let i = 0; i < 100; i++) frames[i] = a.seal(FRAME_KINDS.request, TYPE, body).bytes
      },
      one: (i) => {
        const seq = open(frames[i % 100] as Uint8Array)
        if (i % 100 !== 99) return
        const answer = parseFrame(b.seal(FRAME_KINDS.answer, TYPE, body, seq).bytes)
        a.accept(answer, a.decrypt(answer), EXPECTED_RESPONSE)
      },
    })
    const verify = (): void => void verifySignature(alice.publicKey, body, signature)
    const raw = sample(messages / 10, 100, { one: verify })
    const hundred = sample(20, 20, {
      one: () => {
        for (let i = 0; i < 100; i++) verify()
      },
    })
    if (round > 0) rounds.push({ opened, raw, hundred })
  }
  const median = (of: (round: (typeof rounds)[number]) => number): number =>
    rounds.map(of).sort((x, y) => x - y)[rounds.length >> 1] as number
  return {
    opened: median(({ opened }) => opened.perSecond),
    p99: median(({ opened }) => opened.p99),
    rawVerified: median(({ raw }) => raw.perSecond),
    rawP99: median(({ raw }) => raw.p99),
    hundredP99: median(({ hundred }) => hundred.p99),
  }
}

interface Sample {
  /** Operations per CPU second. */
  readonly perSecond: number
  readonly p99: number
}

function sample(
  count: number,
  batch: number,
  work: { prepare?: () => void; one: (index: number) => void },
): Sample {
  const times: number[] = []
  let spent = 0
  for (let done = 0; done < count; done += batch) {
    work.prepare?.()
    const begun = process.cpuUsage()
    for (let i = 0; i < batch; i++) {
      const at = performance.now()
      work.one(i)
      times.push(performance.now() - at)
    }
    const { user, system } = process.cpuUsage(begun)
    spent += user + system
  }
  times.sort((x, y) => x - y)
  return {
    perSecond: (times.length * 1_000_000) / spent,
    p99: times[Math.floor(times.length * 0.99)] as number,
  }
}
