/**
 * Measures how much memory an idle session uses, and how much a session uses when its peer makes it buffer as much as the
 * limits allow. Run `node --expose-gc packages/keys/bench/session-memory.ts`.
 */
import { systemClock, systemRandom } from '@askee/core'
import { benchmarkSize } from '@askee/core/testing'
import { hashMessageDigests, signCheckpoint } from '../src/sessions/checkpoint.ts'
import { encryptAllLayers } from '../src/sessions/cipher.ts'
import { encodeFrameContent, type FrameContent } from '../src/sessions/content.ts'
import { encodeFrameHeader, FRAME_KINDS, joinHeaderAndCiphertext, parseFrame } from '../src/sessions/frame.ts'
import type { Session } from '../src/sessions/session.ts'
import { createSessionPair, type SessionPair } from '../test/support/session-pair.ts'

const SESSIONS = benchmarkSize(200, 2)
const WINDOW = 1024
/** The maximum number of messages that a session checkpoint may cover before those messages have arrived. */
const COVERED_IN_ADVANCE = 256
/** The maximum number of messages per direction that no session checkpoint covers yet. */
const UNCOVERED = 511
const TYPE = 'bench/1'

function pair(): SessionPair {
  return createSessionPair(systemClock, { window: WINDOW })
}

/**
 * Builds the worst case for memory: a session whose peer sends as many unsigned messages as allowed and acknowledges no
 * checkpoint.
 */
function worstCaseSession(): Session {
  const { a, b, alice, bob, keys } = pair()
  const { sid, conv, handshake } = a.context
  const send = (seq: number, checkpoint?: FrameContent['checkpoint']): void => {
    const content = encodeFrameContent({ typ: TYPE, checkpoint, body: new Uint8Array(1) })
    const header = encodeFrameHeader(
      {
        kind: FRAME_KINDS.request,
        direction: 0,
        checkpoint: checkpoint !== undefined,
        sid,
        seq,
        re: 0,
        ts: systemClock.now(),
        life: 300_000,
        acked: 0,
      },
      content.byteLength + 16,
    )
    const frame = parseFrame(joinHeaderAndCiphertext(header, encryptAllLayers(keys[0], seq, header, content)))
    b.accept(frame, b.decrypt(frame), { typ: TYPE, kinds: [FRAME_KINDS.request] })
  }
  const leaves = systemRandom.bytes(32 * COVERED_IN_ADVANCE)
  const document = signCheckpoint(alice, {
    sid,
    conv,
    to: bob.id,
    direction: 0,
    handshake,
    first: 1,
    last: COVERED_IN_ADVANCE,
    root: hashMessageDigests(leaves),
    at: systemClock.now(),
  })
  send(WINDOW + 1, { document, leaves })
  for (let i = 1; i <= UNCOVERED; i++) {
    send(COVERED_IN_ADVANCE + i)
    b.seal(FRAME_KINDS.answer, TYPE, new Uint8Array(1), COVERED_IN_ADVANCE + i)
  }
  return b
}

function inUse(): number {
  const { gc } = globalThis
  if (gc === undefined) throw new Error('run it with --expose-gc')
  gc()
  gc()
  const { heapUsed, external } = process.memoryUsage()
  return heapUsed + external
}

/** Memory per session in KiB. */
function measured(make: () => Session): number {
  make()
  const before = inUse()
  const kept = Array.from({ length: SESSIONS }, make)
  return (inUse() - before) / kept.length / 1024
}

const [idle, full] = [measured(() => pair().b), measured(worstCaseSession)]
process.stdout.write(`a session, idle: ${idle.toFixed(1)} KiB; filled: ${full.toFixed(1)} KiB\n`)
