import type { Timers } from '@askee/core'
import { FRAME_TIMEOUT_MS, MIN_LINK_BYTES_PER_SECOND } from '../defaults.ts'
import type { FrameReader } from './frames.ts'

/** Times out a partially received frame, so that a sender cannot tie up a request slot and memory. */
export class FrameTimeout {
  readonly #reader: FrameReader
  readonly #timers: Timers
  readonly #stalled: (what: string) => void
  #watched: { frame: number; bytes: number } | undefined
  #cancel: () => void = () => {}

  /** @param stalled called once if a frame takes longer than it would on the slowest supported link */
  constructor(reader: FrameReader, timers: Timers, stalled: (what: string) => void) {
    this.#reader = reader
    this.#timers = timers
    this.#stalled = stalled
  }

  /** Starts, restarts or cancels the timer to match the reader's state. Call it after every `FrameReader.push`. */
  update(): void {
    const { unfinished } = this.#reader
    const { frame, bytes } = this.#watched ?? {}
    if (unfinished?.frame === frame && unfinished?.bytes === bytes) return
    this.stop()
    if (unfinished === undefined) return
    this.#watched = unfinished
    const limit = FRAME_TIMEOUT_MS + (unfinished.bytes / MIN_LINK_BYTES_PER_SECOND) * 1000
    this.#cancel = this.#timers.after(limit, () =>
      this.#stalled(
        `a frame of ${unfinished.bytes} bytes was still incomplete after ${Math.round(limit)} ms`,
      ),
    )
  }

  stop(): void {
    this.#cancel()
    this.#cancel = () => {}
    this.#watched = undefined
  }
}
