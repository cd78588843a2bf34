import type { TaskProcess } from './task-process.ts'

/** How much of a payload may wait for its consumer before the runner has to wait. */
const MAX_BUFFERED_BYTES = 1024 * 1024

/** The pieces of a large frame, as a stream that slows the runner to its consumer's pace. */
interface PayloadStream {
  readonly parts: AsyncIterable<Uint8Array>
  push(piece: Uint8Array): void
  end(): void
  /** Makes `parts` throw, and lets the runner's output flow again. */
  abort(reason: string): void
}

export function createPayloadStream(process: Pick<TaskProcess, 'setReading'>): PayloadStream {
  let queue: ReadableStreamDefaultController<Uint8Array>
  const stream = new ReadableStream<Uint8Array>(
    {
      start(controller) {
        queue = controller
      },
      pull: () => process.setReading(true),
    },
    { highWaterMark: MAX_BUFFERED_BYTES, size: (part) => part.byteLength },
  )
  return {
    parts: stream.values({ preventCancel: true }),
    push(piece) {
      queue.enqueue(piece)
      process.setReading((queue.desiredSize ?? 0) > 0)
    },
    end() {
      queue.close()
      process.setReading(true)
    },
    abort(reason) {
      queue.error(new Error(reason))
      process.setReading(true)
    },
  }
}

export async function joinParts(parts: AsyncIterable<Uint8Array>, bytes: number): Promise<Uint8Array> {
  const whole = new Uint8Array(bytes)
  let offset = 0
  for await (const part of parts) {
    whole.set(part, offset)
    offset += part.byteLength
  }
  return whole
}
