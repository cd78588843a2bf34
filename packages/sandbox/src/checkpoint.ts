import { createHash, type Hash } from 'node:crypto'
import { digestToBytes, utf8 } from '@askee/core'
import { referenceDigestOf } from '@askee/wasm'
import type { Checkpoint, SpooledCheckpoint } from './executor.ts'
import { badCheckpoint, type SavedStateLimits, SavedStateValidator } from './saved-state.ts'
import { digestOfInput, type ExecutionInput } from './task-input.ts'

const MAGIC = utf8('ASKEECKP')
const VERSION = 1
const DIGEST_BYTES = 32
const HEADER_BYTES = MAGIC.byteLength + 2 + 2 * DIGEST_BYTES
/** The bytes that a checkpoint adds to a state. */
export const ENVELOPE_BYTES = HEADER_BYTES + DIGEST_BYTES

/** Checkpoints that this process created. Resuming from one skips the hash check, because long tasks resume every minute. */
const sealedHere = new WeakMap<Checkpoint, { readonly module: Uint8Array; readonly input: ExecutionInput }>()

/** Cache of module digests, so that a large module is not hashed again for every checkpoint. */
const moduleDigests = new WeakMap<Uint8Array, Uint8Array>()

/** Returns a checkpoint's header, and the hash that ends the checkpoint once it has been given the state. */
export function beginCheckpoint(
  module: Uint8Array,
  input: ExecutionInput,
): { header: Uint8Array; hash: Hash } {
  const header = Uint8Array.of(
    ...MAGIC,
    VERSION,
    0,
    ...moduleDigest(module),
    ...digestToBytes(digestOfInput(input)),
  )
  return { header, hash: createHash('sha256').update(header) }
}

/** Wraps a runner's state in a checkpoint that binds it to the module and input. See FRAMES.md. */
export function encodeTaskCheckpoint(
  module: Uint8Array,
  input: ExecutionInput,
  state: Uint8Array,
): Checkpoint {
  const checkpoint = new Uint8Array(ENVELOPE_BYTES + state.byteLength)
  checkpoint.set(beginCheckpoint(module, input).header)
  checkpoint.set(state, HEADER_BYTES)
  checkpoint.set(sha256(checkpoint.subarray(0, -DIGEST_BYTES)), HEADER_BYTES + state.byteLength)
  return checkpoint
}

export function markAsSealedHere(
  checkpoint: Checkpoint,
  module: Uint8Array,
  input: ExecutionInput,
): Checkpoint {
  sealedHere.set(checkpoint, { module, input })
  return checkpoint
}

/**
 * Yields the state of a spooled checkpoint, and validates it on the way. The task must not run before the last piece.
 * @throws AskeeError `sandbox/checkpoint`, like `validateAndDecodeCheckpoint`
 */
export async function* readSpooledState(
  checkpoint: SpooledCheckpoint,
  { module, input }: { readonly module: Uint8Array; readonly input: ExecutionInput },
  bounds: SavedStateLimits,
): AsyncGenerator<Uint8Array> {
  const validator = new SavedStateValidator(bounds)
  const { header, hash } = beginCheckpoint(module, input)
  const end = checkpoint.byteLength - DIGEST_BYTES
  const digest: number[] = []
  let offset = 0
  for await (const part of checkpoint.read()) {
    const [from, to] = [Math.max(0, HEADER_BYTES - offset), Math.max(0, end - offset)]
    if (!same(part.subarray(0, from), header.subarray(offset, offset + part.byteLength)))
      throw badCheckpoint('it belongs to another module, input or version')
    const state = part.subarray(from, to)
    validator.push(state)
    hash.update(state)
    digest.push(...part.subarray(to))
    offset += part.byteLength
    yield state
  }
  validator.end()
  if (!same(hash.digest(), Uint8Array.from(digest))) throw badCheckpoint('the digest differs: it is damaged')
}

/**
 * Validates a checkpoint and returns its state.
 * @throws AskeeError `sandbox/checkpoint` if it is corrupt, not canonical, or for another module or input
 */
export function validateAndDecodeCheckpoint(
  checkpoint: Checkpoint,
  module: Uint8Array,
  input: ExecutionInput,
  bounds: SavedStateLimits,
): Uint8Array {
  const origin = sealedHere.get(checkpoint)
  if (origin?.module !== module || origin.input !== input) checkEnvelope(checkpoint, module, input)
  const state = checkpoint.subarray(HEADER_BYTES, -DIGEST_BYTES)
  const validator = new SavedStateValidator(bounds)
  validator.push(state)
  validator.end()
  return state
}

function checkEnvelope(checkpoint: Checkpoint, module: Uint8Array, input: ExecutionInput): void {
  const end = checkpoint.byteLength - DIGEST_BYTES
  if (end < HEADER_BYTES) throw badCheckpoint(`expected at least ${ENVELOPE_BYTES} bytes`)
  const content = checkpoint.subarray(0, end)
  if (!same(sha256(content), checkpoint.subarray(end)))
    throw badCheckpoint('the digest differs: it is damaged')
  const view = new DataView(content.buffer, content.byteOffset, content.byteLength)
  if (!same(content.subarray(0, 8), MAGIC)) throw badCheckpoint('expected the magic ASKEECKP')
  if (view.getUint16(8, true) !== VERSION) throw badCheckpoint(`expected version ${VERSION}`)
  if (!same(content.subarray(10, 42), moduleDigest(module)))
    throw badCheckpoint('it belongs to another module')
  if (!same(content.subarray(42, 74), digestToBytes(digestOfInput(input))))
    throw badCheckpoint('it belongs to another input')
}

/** Returns the task state inside a checkpoint. Nothing is validated, so use it only for checkpoints made on this machine. */
export function extractCheckpointState(checkpoint: Checkpoint): Uint8Array {
  return checkpoint.slice(HEADER_BYTES, checkpoint.byteLength - DIGEST_BYTES)
}

/** Returns what the task had written when a checkpoint was made on this machine. */
export function extractCheckpointOutput(checkpoint: Checkpoint): Uint8Array {
  const view = new DataView(checkpoint.buffer, checkpoint.byteOffset, checkpoint.byteLength)
  // The fuel and the counted words precede the output's length.
  const at = HEADER_BYTES + 12 + 8 * view.getUint32(HEADER_BYTES + 8, true)
  return checkpoint.subarray(at + 4, at + 4 + view.getUint32(at, true))
}

/** The digest at a checkpoint's end. A spooled checkpoint is compared by identity. */
export type CheckpointId = string | SpooledCheckpoint

export function checkpointId(checkpoint: Checkpoint | SpooledCheckpoint): CheckpointId {
  return 'read' in checkpoint ? checkpoint : Buffer.from(checkpoint.subarray(-DIGEST_BYTES)).toString('hex')
}

function moduleDigest(module: Uint8Array): Uint8Array {
  const digest = moduleDigests.get(module) ?? digestToBytes(referenceDigestOf(module))
  moduleDigests.set(module, digest)
  return digest
}

function sha256(bytes: Uint8Array): Uint8Array {
  const hash = createHash('sha256')
  // Node hashes less than 2 GiB in one call.
  for (let at = 0; at < bytes.byteLength; at += 2 ** 30) hash.update(bytes.subarray(at, at + 2 ** 30))
  return hash.digest()
}

function same(a: Uint8Array, b: Uint8Array): boolean {
  return Buffer.compare(a, b) === 0
}
