import { concat, type Timers } from '@askee/core'
import type { Stream } from '@libp2p/interface'
import { FRAME_TIMEOUT_MS, MAX_WRITE_BACKLOG_BYTES } from '../defaults.ts'

/**
 * Maximum bytes per stream write, so that back-pressure applies to large bodies. With the yamux header and the
 * authentication tag, this fills exactly one Noise message.
 */
const PIECE_BYTES = 65_535 - 12 - 16
/** A part of this size ends a write. Noise delivers only whole messages, so on a slow line it would wait for the later parts. */
const BATCH_END_BYTES = 2048

/** Writes frames in order. Batching the small frames of one event loop tick saves most encryption and system calls under load. */
export class FrameWriter {
  readonly #stream: Stream
  readonly #timers: Timers
  readonly #stalled: (what: string) => void
  #batch: Uint8Array[] = []
  #queued = 0
  #pump: Promise<void> | undefined
  #capacity: PromiseWithResolvers<void> | undefined

  /** @param stalled called if the peer reads nothing for `FRAME_TIMEOUT_MS`, which would pin the queued data in memory */
  constructor(stream: Stream, timers: Timers, stalled: (what: string) => void) {
    this.#stream = stream
    this.#timers = timers
    this.#stalled = stalled
  }

  /** Queues data. Never throws: a broken stream is reported by its close event. */
  write(...parts: readonly Uint8Array[]): void {
    for (const part of parts) {
      if (part.byteLength === 0) continue
      this.#batch.push(part)
      this.#queued += part.byteLength
    }
    this.#pump ??= Promise.resolve()
      .then(() => this.#run())
      .catch(() => {
        this.#batch = []
        this.#queued = 0
        this.#capacity?.resolve()
      })
  }

  /** Whether the backlog is so large that reading from this peer should pause. */
  get full(): boolean {
    return this.#queued > MAX_WRITE_BACKLOG_BYTES
  }

  /** Resolves when the backlog has capacity again, or the stream has failed. */
  waitForCapacity(): Promise<void> {
    if (!this.full) return Promise.resolve()
    this.#capacity ??= Promise.withResolvers()
    return this.#capacity.promise
  }

  async #run(): Promise<void> {
    try {
      while (this.#batch.length > 0) {
        const bytes = this.#next()
        for (let at = 0; at < bytes.byteLength; at += PIECE_BYTES) {
          const piece = bytes.subarray(at, at + PIECE_BYTES)
          this.#stream.send(piece)
          while (this.#stream.writeBufferLength >= PIECE_BYTES) await this.#drained()
          this.#queued -= piece.byteLength
          if (!this.full) this.#release()
        }
      }
    } finally {
      this.#pump = undefined
    }
  }

  /** Dequeues the data for the next write. Small parts are concatenated; a large part is passed on without copying. */
  #next(): Uint8Array {
    const last = this.#batch.findIndex(({ byteLength }) => byteLength >= BATCH_END_BYTES)
    const isLarge = (this.#batch[last]?.byteLength ?? 0) >= PIECE_BYTES
    const parts = this.#batch.splice(
      0,
      last < 0 ? this.#batch.length : isLarge ? Math.max(1, last) : last + 1,
    )
    return parts.length === 1 ? (parts[0] as Uint8Array) : concat(...parts)
  }

  /** Waits for the next `drain` event. libp2p's `onDrain()` waits only for a stream's first one. */
  async #drained(): Promise<void> {
    const stream = this.#stream
    if (stream.status !== 'open' && stream.status !== 'closing') throw new Error('the stream has closed')
    const { promise, resolve } = Promise.withResolvers<unknown>()
    for (const event of ['drain', 'close'] as const) stream.addEventListener(event, resolve)
    const cancel = this.#timers.after(FRAME_TIMEOUT_MS, () =>
      this.#stalled(`the peer has read nothing for ${FRAME_TIMEOUT_MS / 1000} s`),
    )
    await promise
    cancel()
    for (const event of ['drain', 'close'] as const) stream.removeEventListener(event, resolve)
  }

  #release(): void {
    this.#capacity?.resolve()
    this.#capacity = undefined
  }
}
