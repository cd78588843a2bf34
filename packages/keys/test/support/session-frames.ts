import { errorCode, utf8 } from '@askee/core'
import type { CheckpointWithDigests } from '../../src/sessions/checkpoint.ts'
import { encryptAllLayers } from '../../src/sessions/cipher.ts'
import { encodeFrameContent } from '../../src/sessions/content.ts'
import {
  encodeFrameHeader,
  FRAME_HEADER_BYTES,
  FRAME_KINDS,
  type FrameHeader,
  type FrameKind,
  joinHeaderAndCiphertext,
  parseFrame,
  readFrameHeader,
} from '../../src/sessions/frame.ts'
import type { OpenedFrame, Session } from '../../src/sessions/session.ts'
import type { SessionPair } from './session-pair.ts'

export const MINUTE = 60_000
export const TEST_START_TIME = 1_700_000_000_000
export const TEST_MESSAGE_TYPE = 'text/1'

/**
 * Decrypts and validates a session message. The message must be a request if `session` is the responder, and otherwise a
 * response.
 */
export function receiveFrame(session: Session, bytes: Uint8Array): OpenedFrame {
  const kinds = session.role === 'responder' ? [FRAME_KINDS.request] : [FRAME_KINDS.answer]
  return receiveExpectedMessage(session, bytes, kinds)
}

export function receiveExpectedMessage(
  session: Session,
  bytes: Uint8Array,
  kinds: readonly FrameKind[],
): OpenedFrame {
  const frame = parseFrame(bytes)
  return session.accept(frame, session.decrypt(frame), { typ: TEST_MESSAGE_TYPE, kinds })
}

/** Exchanges checkpoints in both directions, as idle nodes do. */
export function exchangeCheckpoints({ a, b }: Pick<SessionPair, 'a' | 'b'>): void {
  const { seq } = receiveExpectedMessage(b, a.seal(FRAME_KINDS.flush, TEST_MESSAGE_TYPE, utf8('')).bytes, [
    FRAME_KINDS.flush,
  ])
  receiveExpectedMessage(a, b.seal(FRAME_KINDS.flushed, TEST_MESSAGE_TYPE, utf8(''), seq).bytes, [
    FRAME_KINDS.flushed,
  ])
}

export function encryptTestRequest(session: Session, text = 'meet at noon'): Uint8Array {
  return session.seal(FRAME_KINDS.request, TEST_MESSAGE_TYPE, utf8(text)).bytes
}

export function thrownErrorCode(work: () => unknown): string {
  try {
    work()
    return 'opened'
  } catch (error) {
    return errorCode(error) ?? String(error)
  }
}

/** Returns a copy of a session message with a modified header and unchanged ciphertext. */
export function alterFrameHeader(bytes: Uint8Array, change: Partial<FrameHeader>): Uint8Array {
  const { sealedBytes, ...header } = readFrameHeader(bytes)
  const encoded = encodeFrameHeader({ ...header, ...change }, sealedBytes)
  return joinHeaderAndCiphertext(encoded, [bytes.subarray(FRAME_HEADER_BYTES)])
}

/** Builds a session message with any header and content, as a malicious initiator with the session keys could. */
export function forgeFrame(
  { a, keys }: SessionPair,
  change: Partial<FrameHeader>,
  content = createTestFrameContent(),
): Uint8Array {
  const { sid } = a.context
  const header = { kind: FRAME_KINDS.request, direction: 0, checkpoint: false, sid, seq: 1, re: 0 } as const
  const whole = { ...header, ts: TEST_START_TIME, life: 5 * MINUTE, acked: 0, ...change }
  const encoded = encodeFrameHeader(whole, content.byteLength + 16)
  return joinHeaderAndCiphertext(
    encoded,
    encryptAllLayers(keys[whole.direction], whole.seq, encoded, content),
  )
}

export function createTestFrameContent(checkpoint?: CheckpointWithDigests): Uint8Array {
  return encodeFrameContent({ typ: TEST_MESSAGE_TYPE, checkpoint, body: utf8('hello') })
}
