import type { Timers } from '@askee/core'
import type { Stream } from '@libp2p/interface'
import { FRAME_TIMEOUT_MS, MIN_LINK_BYTES_PER_SECOND } from '../defaults.ts'
import { FrameReader, type FrameSink, malformedFrameError } from './frames.ts'

/** The timeout of a partially received frame, which keeps a sender from tying up a request slot and memory. */
export interface FrameTimeout {
  /** Starts, restarts or cancels the timer to match the reader's state. */
  update(): void
  stop(): void
}

/**
 * Passes the frames of a stream to `sink`.
 * @param onViolation called if the sink throws, or a frame is malformed or takes longer than on the slowest supported link
 */
export function receiveFrames(
  stream: Stream,
  sink: FrameSink,
  timers: Timers,
  onViolation: (error: unknown) => void,
): FrameTimeout {
  const reader = new FrameReader(sink)
  let watched: { frame: number; bytes: number; cancel: () => void } | undefined
  const stop = (): void => {
    watched?.cancel()
    watched = undefined
  }
  const fail = (error: unknown): void => {
    stop()
    onViolation(error)
  }
  const update = (): void => {
    const { unfinished } = reader
    if (unfinished?.frame === watched?.frame && unfinished?.bytes === watched?.bytes) return
    stop()
    if (unfinished === undefined) return
    const { frame, bytes } = unfinished
    const limit = FRAME_TIMEOUT_MS + (bytes / MIN_LINK_BYTES_PER_SECOND) * 1000
    const expire = (): void =>
      fail(
        malformedFrameError(`a frame of ${bytes} bytes was still incomplete after ${Math.round(limit)} ms`),
      )
    // Two steps, because after a stall of this process timers run before the rest of the frame is read.
    let cancel = timers.after(limit - FRAME_TIMEOUT_MS / 2, () => {
      cancel = timers.after(FRAME_TIMEOUT_MS / 2, expire)
    })
    watched = { frame, bytes, cancel: () => cancel() }
  }
  stream.addEventListener('message', ({ data }) => {
    try {
      for (const piece of data instanceof Uint8Array ? [data] : data) reader.push(piece)
      if (stream.readStatus !== 'paused') update()
    } catch (error) {
      fail(error)
    }
  })
  return { update, stop }
}
