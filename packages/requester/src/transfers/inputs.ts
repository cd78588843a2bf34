import { MAX_EMBEDDED_INPUT_BYTES, MAX_INPUT_BYTES } from '@askee/compute-protocol/names'
import { storeAndPinBlock } from '@askee/compute-protocol/pinned-block'
import { AskeeError, CooperativeYield, type Digest, digestOf } from '@askee/core'
import type { RequesterComponents } from '../components.ts'

/** How many bytes of a campaign's small inputs are journaled and sent inline. Workers fetch all other inputs as blocks. */
const JOURNALED_BYTES = 32 * 1024 * 1024

/** A campaign's inputs, stored until it ends. */
export interface StoredInputs {
  /** Digests of all inputs, in order. */
  readonly digests: readonly Digest[]
  /** The inputs to write to the journal. */
  readonly small: ReadonlyMap<Digest, Uint8Array>
  readonly unpin: (() => void)[]
  /** Size of the largest input, in bytes. */
  readonly largest: number
}

/**
 * Stores and pins all inputs, or none on failure. Large inputs are processed one at a time to limit memory use.
 * @param inputs each input's bytes, or the digest of a block in the local store
 * @throws AskeeError `compute/spec`, `compute/unknown-input`, `blocks/full`
 */
export async function storeInputs(
  components: Pick<RequesterComponents, 'blocks' | 'mesh' | 'clock' | 'timers'>,
  inputs: readonly (Uint8Array | Digest)[],
): Promise<StoredInputs> {
  const { blocks, mesh } = components
  const turn = new CooperativeYield(components)
  const digests: Digest[] = []
  const small = new Map<Digest, Uint8Array>()
  const unpin: (() => void)[] = []
  let journaled = 0
  let largest = 0
  const take = async (input: Uint8Array | Digest, index: number): Promise<Digest> => {
    const digest = typeof input === 'string' ? input : digestOf(input)
    if (small.has(digest)) return digest
    const bytes = typeof input === 'string' ? await blocks.sizeOf(input) : input.byteLength
    if (bytes === undefined) throw missing(index, digest)
    if (bytes > MAX_INPUT_BYTES) {
      const text = `input ${index}: expected at most ${MAX_INPUT_BYTES} bytes, received ${bytes}`
      throw new AskeeError('compute/spec', text)
    }
    largest = Math.max(largest, bytes)
    if (bytes <= MAX_EMBEDDED_INPUT_BYTES && journaled + bytes <= JOURNALED_BYTES) {
      const content = typeof input === 'string' ? await blocks.get(input) : input
      if (content === undefined) throw missing(index, digest)
      journaled += bytes
      small.set(digest, content)
    } else if (typeof input === 'string') {
      unpin.push(blocks.pin(input))
      if (!(await blocks.has(input))) throw missing(index, digest)
    } else unpin.push(await storeAndPinBlock(blocks, input, (block) => mesh.putBlock(block)))
    return digest
  }
  try {
    for (const [index, input] of inputs.entries()) {
      digests.push(await take(input, index))
      await turn.pause()
    }
    if (journaled > 0) await blocks.makeDiskSpace?.(journaled)
  } catch (error) {
    for (const release of unpin) release()
    throw error
  }
  return { digests, small, unpin, largest }
}

function missing(index: number, digest: Digest): AskeeError {
  return new AskeeError(
    'compute/unknown-input',
    `input ${index} (block ${digest}) is not held here, or no longer: the agent's storage is too small for all inputs at once. Raise it with --storage-gb, or free some space if its disk is nearly full.`,
  )
}
