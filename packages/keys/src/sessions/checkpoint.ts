import { hash } from 'node:crypto'
import { AskeeError, bytesEqual, errorCode, type NodeId } from '@askee/core'
import { exactBytes, hexId } from '@askee/core/schemas'
import { z } from 'zod'
import type { Identity } from '../identity.ts'
import { nodeIdSchema, sequenceNumber, wholeNumber } from '../schemas.ts'
import { signDocument, verifyDocument } from '../signed-document.ts'

const DOMAIN = 'askee/session-checkpoint/1'
const LEAF_BYTES = 32
export const MAX_CHECKPOINT_BYTES = 512
/** Maximum number of messages that one checkpoint covers. */
export const MAX_MESSAGES_PER_CHECKPOINT = 256

export const checkpointSchema = z.strictObject({
  v: z.literal(1),
  sid: hexId,
  conv: z.string().max(64),
  to: nodeIdSchema,
  direction: z.literal([0, 1]),
  /** The handshake digest, which binds both identities and their keys. */
  handshake: exactBytes(32),
  first: sequenceNumber,
  last: sequenceNumber,
  /** SHA-256 over the concatenated digests of the messages `first` to `last`. */
  root: exactBytes(32),
  at: wholeNumber,
})
export type SessionCheckpoint = z.output<typeof checkpointSchema>

/** A signed session checkpoint, together with the digests of the messages that the checkpoint covers. */
export interface CheckpointWithDigests {
  readonly document: Uint8Array
  /** Concatenated message digests of 32 bytes each. */
  readonly leaves: Uint8Array
}

/**
 * The SHA-256 of an encrypted session message, for use in session checkpoints. It is a Latin-1 string, because a session stores
 * hundreds of digests and byte arrays would take four times the memory.
 */
export function hashFrame(frame: Uint8Array): string {
  return hash('sha256', frame, 'binary')
}

export function hashMessageDigests(leaves: Uint8Array): Uint8Array {
  return hash('sha256', leaves, 'buffer')
}

export function signCheckpoint(identity: Identity, checkpoint: Omit<SessionCheckpoint, 'v'>): Uint8Array {
  return signDocument(identity, DOMAIN, { v: 1, ...checkpoint })
}

/**
 * Verifies a session checkpoint's signature, and that it covers the given message digests.
 * @throws AskeeError `session/checkpoint-signature`, `session/checkpoint-leaves`
 */
export function verifyCheckpoint(
  { document, leaves }: CheckpointWithDigests,
  signer: NodeId,
): SessionCheckpoint {
  const checkpoint = verified(document, signer)
  const count = checkpoint.last - checkpoint.first + 1
  if (count < 1 || count > MAX_MESSAGES_PER_CHECKPOINT || leaves.byteLength !== count * LEAF_BYTES) {
    throw new AskeeError('session/checkpoint-leaves', `expected ${count} leaves of ${LEAF_BYTES} bytes`)
  }
  if (!bytesEqual(hashMessageDigests(leaves), checkpoint.root)) {
    throw new AskeeError('session/checkpoint-leaves', 'the leaves are not those that were signed')
  }
  return checkpoint
}

function verified(document: Uint8Array, signer: NodeId): SessionCheckpoint {
  try {
    return verifyDocument(document, DOMAIN, checkpointSchema, { maxBytes: MAX_CHECKPOINT_BYTES, signer })
      .value
  } catch (cause) {
    const details = { cause: errorCode(cause) ?? 'internal' }
    throw new AskeeError('session/checkpoint-signature', `not a checkpoint signed by ${signer}`, details, {
      cause,
    })
  }
}

/** Extracts the message digest at `index` from concatenated digests, as a Latin-1 string. */
export function messageDigestAt(leaves: Uint8Array, index: number): string {
  const view = Buffer.from(leaves.buffer, leaves.byteOffset, leaves.byteLength)
  return view.toString('latin1', index * LEAF_BYTES, (index + 1) * LEAF_BYTES)
}

/** Concatenates message digests, given as Latin-1 strings, into bytes. */
export function joinMessageDigests(leaves: readonly string[]): Uint8Array {
  return Buffer.from(leaves.join(''), 'latin1')
}
