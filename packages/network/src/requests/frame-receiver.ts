import { AskeeError, type Timers } from '@askee/core'
import type { Stream } from '@libp2p/interface'
import { FRAME_PROGRESS_BYTES, FRAME_TIMEOUT_MS } from '../defaults.ts'
import { FrameReader, type FrameSink } from './frames.ts'

/** The timeout of a partially received frame, which keeps a sender from tying up a request slot and memory. */
export interface FrameTimeout {
  /** Starts, restarts or cancels the timer to match the reader's state. */
  update(): void
  stop(): void
}

/**
 * Passes the frames of a stream to `sink`.
 * @param onError called if the sink throws or a frame is malformed, and with `mesh/timeout` if a frame stalls. An outage
 * causes that too, so it is no offence
 */
export function receiveFrames(
  stream: Stream,
  sink: FrameSink,
  timers: Timers,
  onError: (error: unknown) => void,
): FrameTimeout {
  const reader = new FrameReader(sink)
  let received = 0
  let watched: { frame: number; received: number; cancel: () => void } | undefined
  const stop = (): void => {
    watched?.cancel()
    watched = undefined
  }
  const fail = (error: unknown): void => {
    stop()
    onError(error)
  }
  const update = (): void => {
    const frame = reader.unfinished
    if (
      watched !== undefined &&
      watched.frame === frame &&
      received - watched.received < FRAME_PROGRESS_BYTES
    )
      return
    stop()
    if (frame === undefined) return
    const expire = (): void =>
      fail(
        new AskeeError(
          'mesh/timeout',
          `a frame was still incomplete after ${FRAME_TIMEOUT_MS} ms without progress`,
        ),
      )
    // Two steps, because after a stall of this process timers run before the rest of the frame is read.
    let cancel = timers.after(FRAME_TIMEOUT_MS / 2, () => {
      cancel = timers.after(FRAME_TIMEOUT_MS / 2, expire)
    })
    watched = { frame, received, cancel: () => cancel() }
  }
  stream.addEventListener('message', ({ data }) => {
    received += data.byteLength
    try {
      for (const piece of data instanceof Uint8Array ? [data] : data) reader.push(piece)
      if (stream.readStatus !== 'paused') update()
    } catch (error) {
      fail(error)
    }
  })
  return { update, stop }
}
