import type { Fuel } from '@askee/core'
import { beginCheckpoint, ENVELOPE_BYTES, markAsSealedHere } from './checkpoint.ts'
import {
  type Checkpoint,
  type ExecutionRequest,
  MIN_SPOOLED_BYTES,
  type SpooledCheckpoint,
} from './executor.ts'
import { type SavedStateLimits, SavedStateValidator } from './saved-state.ts'
import type { TaskProcess } from './task-process.ts'

/** How much of a checkpoint may wait for the spool before the runner has to wait. */
const MAX_BUFFERED_BYTES = 1024 * 1024

/** Turns the state that a runner sends into a checkpoint, piece by piece. */
export interface CheckpointReceiver {
  readonly checkpoint: Promise<Checkpoint | SpooledCheckpoint>
  /** Returns the state's fuel after the last piece. @throws AskeeError `sandbox/checkpoint` */
  push(piece: Uint8Array): Fuel | undefined
  /** Makes an unfinished checkpoint fail, and lets the runner's output flow again. */
  close(): void
}

export function receiveCheckpoint(
  { module, input, spool }: Pick<ExecutionRequest, 'module' | 'input' | 'spool'>,
  bounds: SavedStateLimits,
  process: Pick<TaskProcess, 'setReading'>,
  stateBytes: number,
): CheckpointReceiver {
  const validator = new SavedStateValidator(bounds)
  const { header, hash } = beginCheckpoint(module, input)
  let left = stateBytes
  let queue: ReadableStreamDefaultController<Uint8Array>
  const parts = new ReadableStream<Uint8Array>(
    {
      start(controller) {
        queue = controller
        queue.enqueue(header)
      },
      pull: () => process.setReading(true),
    },
    { highWaterMark: MAX_BUFFERED_BYTES, size: (part) => part.byteLength },
  )
  const collect = async (all: AsyncIterable<Uint8Array>, bytes: number): Promise<Checkpoint> => {
    const checkpoint = new Uint8Array(bytes)
    let offset = 0
    for await (const part of all) {
      checkpoint.set(part, offset)
      offset += part.byteLength
    }
    return markAsSealedHere(checkpoint, module, input)
  }
  const store = spool !== undefined && stateBytes >= MIN_SPOOLED_BYTES ? spool : collect
  return {
    checkpoint: store(parts.values({ preventCancel: true }), stateBytes + ENVELOPE_BYTES),
    push(piece) {
      validator.push(piece)
      hash.update(piece)
      queue.enqueue(piece)
      left -= piece.byteLength
      process.setReading(left === 0 || (queue.desiredSize ?? 0) > 0)
      if (left > 0) return undefined
      const fuel = validator.end() as Fuel
      queue.enqueue(hash.digest())
      queue.close()
      return fuel
    },
    close() {
      queue.error(new Error('the task ended before its checkpoint was complete'))
      process.setReading(true)
    },
  }
}
