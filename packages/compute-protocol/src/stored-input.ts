import { AskeeError, type Digest } from '@askee/core'
import { MIB } from '@askee/core/units'
import {
  type ExecutionInput,
  type Executor,
  joinParts,
  MIN_SPOOLED_BYTES,
  type SpooledInput,
} from '@askee/sandbox'

/** Returns a reader of a stored block. It throws AskeeError `compute/input` if the block is missing or damaged. */
export function openStoredInput(
  digest: Digest,
  byteLength: number,
  readRange: (offset: number, length: number) => Promise<Uint8Array | undefined>,
): SpooledInput {
  return {
    digest,
    byteLength,
    async *read() {
      for (let offset = 0; offset < byteLength; offset += MIB) {
        const piece = await readRange(offset, MIB)
        if (piece === undefined)
          throw new AskeeError('compute/input', `block ${digest} is missing or damaged`)
        yield piece
      }
    },
  }
}

/** Whether an input of this size goes from the disk to this executor piece by piece. */
export function isStreamed({ acceptsSpooledInput }: Executor, bytes: number): boolean {
  return acceptsSpooledInput === true && bytes >= MIN_SPOOLED_BYTES
}

export async function readWholeInput(input: ExecutionInput): Promise<Uint8Array> {
  return 'read' in input ? joinParts(input.read(), input.byteLength) : input
}
