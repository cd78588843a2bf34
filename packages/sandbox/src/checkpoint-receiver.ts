import type { Fuel } from '@askee/core'
import { beginCheckpoint, ENVELOPE_BYTES, markAsSealedHere } from './checkpoint.ts'
import {
  type Checkpoint,
  type ExecutionRequest,
  MIN_SPOOLED_BYTES,
  type SpooledCheckpoint,
} from './executor.ts'
import { createPayloadStream, joinParts } from './payload-stream.ts'
import { type SavedStateLimits, SavedStateValidator } from './saved-state.ts'
import { type InputFields, inputOf } from './task-input.ts'
import type { TaskProcess } from './task-process.ts'

/** Turns the state that a runner sends into a checkpoint, piece by piece. */
export interface CheckpointReceiver {
  readonly checkpoint: Promise<Checkpoint | SpooledCheckpoint>
  /** Returns the state's fuel after the last piece. @throws AskeeError `sandbox/checkpoint` */
  push(piece: Uint8Array): Fuel | undefined
  /** Makes an unfinished checkpoint fail, and lets the runner's output flow again. */
  close(): void
}

export function receiveCheckpoint(
  request: InputFields & Pick<ExecutionRequest, 'module' | 'spool'>,
  bounds: SavedStateLimits,
  process: Pick<TaskProcess, 'setReading'>,
  stateBytes: number,
): CheckpointReceiver {
  const { module, spool } = request
  const input = inputOf(request)
  const validator = new SavedStateValidator(bounds)
  const { header, hash } = beginCheckpoint(module, input)
  let left = stateBytes
  const stream = createPayloadStream(process)
  stream.push(header)
  const collect = async (parts: AsyncIterable<Uint8Array>, bytes: number): Promise<Checkpoint> =>
    markAsSealedHere(await joinParts(parts, bytes), module, input)
  const store = spool !== undefined && stateBytes >= MIN_SPOOLED_BYTES ? spool : collect
  return {
    checkpoint: store(stream.parts, stateBytes + ENVELOPE_BYTES),
    push(piece) {
      validator.push(piece)
      hash.update(piece)
      stream.push(piece)
      left -= piece.byteLength
      if (left > 0) return undefined
      const fuel = validator.end() as Fuel
      stream.push(hash.digest())
      stream.end()
      return fuel
    },
    close: () => stream.abort('the task ended before its checkpoint was complete'),
  }
}
