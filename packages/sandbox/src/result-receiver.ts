import { concat, errorText } from '@askee/core'
import type { ExecutionOutcome, ExecutionRequest, OutputSpool, TaskResult } from './executor.ts'
import { decodeResult, RESULT_HEADER_BYTES } from './messages.ts'
import { createPayloadStream, joinParts } from './payload-stream.ts'
import type { ProcessUsage, TaskProcess } from './task-process.ts'

/** Turns a large RESULT frame into an outcome, piece by piece. */
export interface ResultReceiver {
  /** Resolves before the last piece only if the output cannot be stored. Never rejects. */
  readonly outcome: Promise<ExecutionOutcome>
  /** Returns the runner's usage after the last piece. @throws AskeeError `sandbox/frame` */
  push(piece: Uint8Array): ProcessUsage | undefined
  /** Discards an unfinished output, and lets the runner's output flow again. */
  close(): void
}

export function receiveResult(
  { limits, reserveOutput }: Pick<ExecutionRequest, 'limits' | 'reserveOutput'>,
  spool: OutputSpool | undefined,
  process: Pick<TaskProcess, 'setReading'>,
  frameBytes: number,
): ResultReceiver {
  const bytes = frameBytes - RESULT_HEADER_BYTES
  const stream = createPayloadStream(process)
  let header: Uint8Array = new Uint8Array()
  let left = frameBytes
  let result: TaskResult | undefined

  async function store(): Promise<ExecutionOutcome> {
    const isSpooled = spool !== undefined && reserveOutput !== undefined
    try {
      if (!isSpooled) {
        const output = await joinParts(stream.parts, bytes)
        return { kind: 'completed', result: { ...(result as TaskResult), output } }
      }
      await reserveOutput(bytes)
      const spooled = await spool(stream.parts)
      return { kind: 'completed', result: result as TaskResult, spooled }
    } catch (error) {
      return isSpooled
        ? { kind: 'killed', reason: errorText(error), outputError: error }
        : { kind: 'fault', code: 'fault/host-memory', message: errorText(error) }
    }
  }

  return {
    outcome: store(),
    push(piece) {
      const missing = RESULT_HEADER_BYTES - header.byteLength
      if (missing > 0) header = concat(header, piece.subarray(0, missing))
      stream.push(piece.subarray(missing))
      left -= piece.byteLength
      if (left > 0) return undefined
      const decoded = decodeResult(header, limits.fuel)
      result = decoded.result
      stream.end()
      return decoded.self
    },
    close() {
      if (result === undefined) stream.abort('the task ended before its output was complete')
    },
  }
}
