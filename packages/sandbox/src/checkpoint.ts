import { createHash } from 'node:crypto'
import { AskeeError, utf8 } from '@askee/core'
import type { Checkpoint } from './executor.ts'

const MAGIC = utf8('ASKEECKP')
const VERSION = 1
const DIGEST_BYTES = 32
const HEADER_BYTES = MAGIC.byteLength + 2 + 2 * DIGEST_BYTES
const PAGE_BYTES = 65_536
const BLOCK_BYTES = 4096
const BLOCKS_PER_PAGE = PAGE_BYTES / BLOCK_BYTES
const WORD_BYTES = 8
const SEALING_STEP = 8 * 1024 * 1024

/** Checkpoints that this process created. Resuming from one skips the hash check, because long tasks resume every minute. */
const sealedHere = new WeakMap<Checkpoint, { readonly module: Uint8Array; readonly input: Uint8Array }>()

/** Cache of module digests, so that a large module is not hashed again for every checkpoint. */
const moduleDigests = new WeakMap<Uint8Array, Uint8Array>()

/** Limits that a saved state must satisfy to be resumed. */
export interface SavedStateLimits {
  /** Number of 64-bit words that hold the task's globals. A saved call stack adds at most `frameWords` words. */
  readonly stateWords: number
  readonly frameWords: number
  readonly fuel: bigint
  readonly outputBytes: number
  readonly minimumMemoryBytes: number
  readonly maximumMemoryBytes: number
}

/** Wraps a runner's state in a checkpoint that binds it to the module and input. See FRAMES.md. */
export function encodeTaskCheckpoint(module: Uint8Array, input: Uint8Array, state: Uint8Array): Checkpoint {
  const steps = sealing(module, input, state)
  let step = steps.next()
  while (!step.done) step = steps.next()
  return step.value
}

/** Like `encodeTaskCheckpoint`, but awaits `pause` between chunks, so that a large state does not block the event loop. */
export async function encodeCheckpointInChunks(
  module: Uint8Array,
  input: Uint8Array,
  state: Uint8Array,
  pause: () => Promise<void>,
): Promise<Checkpoint> {
  const steps = sealing(module, input, state)
  let step = steps.next()
  for (; !step.done; step = steps.next()) await pause()
  sealedHere.set(step.value, { module, input })
  return step.value
}

function* sealing(module: Uint8Array, input: Uint8Array, state: Uint8Array): Generator<void, Checkpoint> {
  const checkpoint = new Uint8Array(HEADER_BYTES + state.byteLength + DIGEST_BYTES)
  checkpoint.set([...MAGIC, VERSION, 0, ...moduleDigest(module), ...sha256(input)])
  const hash = createHash('sha256').update(checkpoint.subarray(0, HEADER_BYTES))
  for (let at = 0; at < state.byteLength; at += SEALING_STEP) {
    if (at > 0) yield
    const part = state.subarray(at, at + SEALING_STEP)
    checkpoint.set(part, HEADER_BYTES + at)
    hash.update(part)
  }
  checkpoint.set(hash.digest(), HEADER_BYTES + state.byteLength)
  return checkpoint
}

/**
 * Validates a checkpoint and returns its state.
 * @throws AskeeError `sandbox/checkpoint` if it is corrupt, not canonical, or for another module or input
 */
export function validateAndDecodeCheckpoint(
  checkpoint: Checkpoint,
  module: Uint8Array,
  input: Uint8Array,
  bounds: SavedStateLimits,
): Uint8Array {
  const origin = sealedHere.get(checkpoint)
  if (origin?.module !== module || origin.input !== input) checkEnvelope(checkpoint, module, input)
  const state = checkpoint.subarray(HEADER_BYTES, -DIGEST_BYTES)
  validateSavedState(state, bounds)
  return state
}

function checkEnvelope(checkpoint: Checkpoint, module: Uint8Array, input: Uint8Array): void {
  const end = checkpoint.byteLength - DIGEST_BYTES
  if (end < HEADER_BYTES) throw bad(`expected at least ${HEADER_BYTES + DIGEST_BYTES} bytes`)
  const content = checkpoint.subarray(0, end)
  if (!same(sha256(content), checkpoint.subarray(end))) throw bad('the digest differs: it is damaged')
  const view = new DataView(content.buffer, content.byteOffset, content.byteLength)
  if (!same(content.subarray(0, 8), MAGIC)) throw bad('expected the magic ASKEECKP')
  if (view.getUint16(8, true) !== VERSION) throw bad(`expected version ${VERSION}`)
  if (!same(content.subarray(10, 42), moduleDigest(module))) throw bad('it belongs to another module')
  if (!same(content.subarray(42, 74), sha256(input))) throw bad('it belongs to another input')
}

/** Returns the task state inside a checkpoint. Nothing is validated, so use it only for checkpoints made on this machine. */
export function extractCheckpointState(checkpoint: Checkpoint): Uint8Array {
  return checkpoint.slice(HEADER_BYTES, checkpoint.byteLength - DIGEST_BYTES)
}

/** Returns a string that identifies the checkpoint: the digest at its end. */
export function checkpointId(checkpoint: Checkpoint): string {
  return Buffer.from(checkpoint.subarray(-DIGEST_BYTES)).toString('hex')
}

/** Returns the fuel used when the state was saved. */
export function readFuelUsed(state: Uint8Array): bigint {
  return new DataView(state.buffer, state.byteOffset, state.byteLength).getBigUint64(0, true)
}

/**
 * Checks that `state` is the one canonical encoding of a state within `bounds`.
 * @throws AskeeError `sandbox/checkpoint`
 */
export function validateSavedState(state: Uint8Array, bounds: SavedStateLimits): void {
  const view = new DataView(state.buffer, state.byteOffset, state.byteLength)
  let offset = 0
  /** Moves past `length` bytes, and returns the offset of the first. */
  const skip = (length: number): number => {
    if (length > state.byteLength - offset) throw bad('it ends too early')
    offset += length
    return offset - length
  }
  const u32 = (): number => view.getUint32(skip(4), true)

  const fuel = view.getBigUint64(skip(8), true)
  if (fuel > bounds.fuel) throw bad(`expected fuel up to ${bounds.fuel}, received ${fuel}`)
  const words = u32()
  if (words < bounds.stateWords || words > bounds.stateWords + bounds.frameWords)
    throw bad(`expected ${bounds.stateWords} words of state, received ${words}`)
  skip(words * WORD_BYTES)
  const output = u32()
  if (output > bounds.outputBytes)
    throw bad(`expected output up to ${bounds.outputBytes}, received ${output}`)
  skip(output)
  const pages = u32()
  const bytes = pages * PAGE_BYTES
  if (bytes < bounds.minimumMemoryBytes || bytes > bounds.maximumMemoryBytes)
    throw bad(`the module cannot have a memory of ${pages} pages`)

  const blocks = pages * BLOCKS_PER_PAGE
  const zeroBlock = new Uint8Array(BLOCK_BYTES)
  for (let seen = 0; seen < blocks; ) {
    const [zeros, data] = [u32(), u32()]
    const isFirst = seen === 0
    seen += zeros + data
    if (seen > blocks) throw bad('its runs are longer than the memory')
    if ((zeros === 0 && !isFirst) || (data === 0 && seen !== blocks)) throw bad('its runs are not canonical')
    for (let at = skip(data * BLOCK_BYTES); at < offset; at += BLOCK_BYTES) {
      if (same(state.subarray(at, at + BLOCK_BYTES), zeroBlock))
        throw bad('it holds a block of zeros as data')
    }
  }
  if (offset !== state.byteLength) throw bad('bytes follow its end')
}

function moduleDigest(module: Uint8Array): Uint8Array {
  const digest = moduleDigests.get(module) ?? sha256(module)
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

function bad(text: string): AskeeError {
  return new AskeeError('sandbox/checkpoint', `bad checkpoint: ${text}`)
}
