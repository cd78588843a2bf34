import { AskeeError, type BlockStore, type Digest, digestOf } from '@askee/core'
import type { SpooledOutput } from '@askee/sandbox'
import { storeAndPinBlock } from './pinned-block.ts'

/** A task's output as the sandbox returns it. */
export type TaskOutput = Uint8Array | SpooledOutput

export function digestOfOutput(output: TaskOutput): Digest {
  return 'digest' in output ? output.digest : digestOf(output)
}

/**
 * Stores an output without announcing it, and protects it from eviction until the returned function is called.
 * @throws AskeeError `blocks/full`, or `blocks/other-bytes` if a spooled output was damaged
 */
export async function storeAndPinOutput(
  blocks: BlockStore,
  output: TaskOutput,
  digest: Digest,
): Promise<() => void> {
  if (!('digest' in output)) return storeAndPinBlock(blocks, output, (block) => blocks.put(block, digest))
  // The spool frees its files while it is read.
  await blocks.receive(digest, output.byteLength, output.read(), output.byteLength)
  const unpin = blocks.pin(digest)
  if (await blocks.has(digest)) return unpin
  unpin()
  throw new AskeeError('blocks/full', `${output.byteLength} bytes were evicted: other blocks need the space`)
}
