import { MAX_INPUT_BYTES } from '@askee/compute-protocol/names'
import { openStoredInput } from '@askee/compute-protocol/stored-input'
import { AskeeError, digestOf } from '@askee/core'
import type { ExecutionInput } from '@askee/sandbox'
import type { WorkerContext } from '../context.ts'
import { type LeaseData, permitOf } from './lease-data.ts'

/** A pinned input must leave this fraction of the consent's disk limit for other tasks, checkpoints and results. */
const MIN_FREE_FRACTION = 1 / 4

export interface LeaseInput {
  readonly input: ExecutionInput
  /** Unpins an input that is on disk. Idempotent. */
  readonly releaseInput?: () => void
}

/**
 * Fetches a lease's input. A large one stays on disk, unless the consent's storage is nearly used up.
 * @throws AskeeError `consent/*`, `mesh/*`, `compute/input`, `blocks/full`
 */
export async function openLeaseInput(
  { gated, storage, consents }: WorkerContext,
  data: LeaseData,
  signal: AbortSignal,
): Promise<LeaseInput> {
  const { input: digest, bytes, consent } = data
  if (bytes !== null) {
    // CMP-9: an inline input is verified against its digest too.
    if (digestOf(bytes) !== digest)
      throw new AskeeError('compute/input', 'the input is not the one that was named')
    return { input: bytes }
  }
  const permit = permitOf(data)
  const options = { maxBytes: MAX_INPUT_BYTES, signal }
  const block = await gated.download(permit, digest, options)
  if (block instanceof Uint8Array) return { input: block }
  const releaseInput = await gated.pin(permit, digest, block.byteLength)
  if (
    releaseInput &&
    storage.room(consent) >= MIN_FREE_FRACTION * (consents.limitsOf(consent)?.storageBytes ?? 0)
  ) {
    const input = openStoredInput(digest, block.byteLength, async (...range) => {
      const piece = await gated.keptRange(permit, digest, ...range)
      // Only a whole read deletes a damaged block, so that the next lease downloads it again.
      if (piece === undefined) await gated.kept(permit, digest)
      return piece
    })
    return { input, releaseInput }
  }
  return { input: await gated.fetch(permit, digest, options).finally(releaseInput) }
}
