import { AskeeError } from '@askee/core'

const PAGE_BYTES = 65_536
const BLOCK_BYTES = 4096
const BLOCKS_PER_PAGE = PAGE_BYTES / BLOCK_BYTES
const WORD_BYTES = 8
const ZERO_BLOCK = new Uint8Array(BLOCK_BYTES)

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

/**
 * Checks that a stream of bytes is the one canonical encoding of a state within the limits. See FRAMES.md.
 * Both methods throw AskeeError `sandbox/checkpoint` if it is not.
 */
export class SavedStateValidator {
  /** The current field. Longer fields are skipped, because any content is valid. */
  readonly #field = new Uint8Array(BLOCK_BYTES)
  readonly #parser: Generator<number, bigint>
  #step: IteratorResult<number, bigint>
  #filled = 0

  constructor(bounds: SavedStateLimits) {
    this.#parser = parseState(this.#field, bounds)
    this.#step = this.#parser.next()
  }

  push(bytes: Uint8Array): void {
    for (let at = 0; at < bytes.byteLength;) {
      if (this.#step.done) throw badCheckpoint('bytes follow its end')
      const length = this.#step.value
      const part = bytes.subarray(at, at + length - this.#filled)
      if (length <= BLOCK_BYTES) this.#field.set(part, this.#filled)
      at += part.byteLength
      this.#filled += part.byteLength
      if (this.#filled < length) return
      this.#filled = 0
      this.#step = this.#parser.next()
    }
  }

  /** Returns the fuel used when the state was saved. */
  end(): bigint {
    if (!this.#step.done) throw badCheckpoint('it ends too early')
    return this.#step.value
  }
}

/** Yields the length of each field, and expects its bytes in `field` when it is resumed. Returns the fuel used. */
function* parseState(field: Uint8Array, bounds: SavedStateLimits): Generator<number, bigint> {
  const view = new DataView(field.buffer)
  const u32 = (offset = 0): number => view.getUint32(offset, true)

  yield 12
  const [fuel, words] = [view.getBigUint64(0, true), u32(8)]
  if (fuel > bounds.fuel) throw badCheckpoint(`expected fuel up to ${bounds.fuel}, received ${fuel}`)
  if (words < bounds.stateWords || words > bounds.stateWords + bounds.frameWords)
    throw badCheckpoint(`expected ${bounds.stateWords} words of state, received ${words}`)
  yield words * WORD_BYTES
  yield 4
  const output = u32()
  if (output > bounds.outputBytes)
    throw badCheckpoint(`expected output up to ${bounds.outputBytes}, received ${output}`)
  yield output
  yield 4
  const pages = u32()
  const bytes = pages * PAGE_BYTES
  if (bytes < bounds.minimumMemoryBytes || bytes > bounds.maximumMemoryBytes)
    throw badCheckpoint(`the module cannot have a memory of ${pages} pages`)

  const blocks = pages * BLOCKS_PER_PAGE
  for (let seen = 0; seen < blocks;) {
    yield 8
    const [zeros, data] = [u32(), u32(4)]
    const isFirst = seen === 0
    seen += zeros + data
    if (seen > blocks) throw badCheckpoint('its runs are longer than the memory')
    if ((zeros === 0 && !isFirst) || (data === 0 && seen !== blocks))
      throw badCheckpoint('its runs are not canonical')
    for (let block = 0; block < data; block++) {
      yield BLOCK_BYTES
      if (Buffer.compare(field, ZERO_BLOCK) === 0) throw badCheckpoint('it holds a block of zeros as data')
    }
  }
  return fuel
}

export function badCheckpoint(text: string): AskeeError {
  return new AskeeError('sandbox/checkpoint', `bad checkpoint: ${text}`)
}
