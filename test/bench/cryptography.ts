import { createMarkerCodecPair } from '../../packages/behavior/bench/markers.ts'
import { benchTokenVerification } from '../../packages/consent/bench/tokens.ts'
import { benchmarkEnvelopes } from '../../packages/keys/bench/envelope.ts'
import { benchmarkSessions } from '../../packages/keys/bench/session.ts'
import type { BenchmarkResult, ProgressLogger } from './measure.ts'

/** MSG-1: cost of encrypting, signing, decrypting and verifying one envelope. */
export async function measureEnvelopeCost(log: ProgressLogger): Promise<BenchmarkResult> {
  log('MSG-1: sealing and opening messages …')
  const { seal, open, sealDouble, openDouble, rawSeal, rawOpen } = await benchmarkEnvelopes()
  log(`  sealed ${seal.toFixed(0)}, opened ${open.toFixed(0)} a second of CPU time`)
  return {
    id: 'MSG-1',
    what: 'CPU time of a sealed and opened message ÷ the same primitives of node:crypto called directly',
    value: Math.sqrt((rawSeal / seal) * (rawOpen / open)),
    unit: '×',
    least: 4,
    aim: 2,
    better: 'lower',
    references: [{ what: 'node:crypto', value: 1 }],
    control: {
      what: 'two layers of encryption',
      value: Math.sqrt((rawSeal / sealDouble) * (rawOpen / openDouble)),
    },
  }
}

/** M-8: throughput and latency of message verification in a session. */
export async function measureSessionVerification(log: ProgressLogger): Promise<BenchmarkResult[]> {
  log('M-8: verifying the messages of sessions …')
  const plain = benchmarkSessions()
  const figures = benchmarkSessions(await createMarkerCodecPair())
  const { seal, open } = await benchmarkEnvelopes()
  log(`  one envelope per message: sealed ${seal.toFixed(0)}, opened ${open.toFixed(0)} a second`)
  return [
    {
      id: 'M-8',
      what: 'messages of 1 KiB verified and opened in a session, behavior included, a second of CPU time',
      value: figures.opened,
      unit: '/s',
      least: 10_000,
      aim: 50_000,
      better: 'higher',
      references: [
        { what: 'without behavior', value: plain.opened },
        { what: 'a bare Ed25519 verification each', value: figures.rawVerified },
      ],
      control: { what: 'one envelope per message', value: open },
    },
    {
      id: 'M-8',
      what: 'verifying and opening a message of a session, p99',
      value: figures.p99,
      unit: 'ms',
      least: 5,
      aim: 0.1,
      better: 'lower',
      references: [
        { what: 'without behavior', value: plain.p99 },
        { what: 'a bare Ed25519 verification', value: figures.rawP99 },
      ],
      control: { what: 'a hundred signatures per message', value: figures.hundredP99 },
    },
  ]
}

/** CON-2: cost of verifying a consent token. */
export async function measureTokenVerification(log: ProgressLogger): Promise<BenchmarkResult> {
  log('CON-2: verifying tokens …')
  const { token, attenuated, raw } = await benchTokenVerification()
  log(`  ${token.toFixed(0)} tokens a second of CPU time, ${raw.toFixed(0)} bare signatures`)
  return {
    id: 'CON-2',
    what: "CPU time of a token's verification, revocations included ÷ its bare Ed25519 signature by node:crypto",
    value: raw / token,
    unit: '×',
    least: 3,
    aim: 1.5,
    better: 'lower',
    references: [{ what: 'the bare signature', value: 1 }],
    control: { what: 'a token twice attenuated, three signatures', value: raw / attenuated },
  }
}
