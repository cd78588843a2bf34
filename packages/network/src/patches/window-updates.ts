import type { Stream } from '@libp2p/interface'

/** An eighth of yamux's smallest window, so that a sender never has to wait for an update that is held back. */
const MIN_UPDATE_BYTES = 32 * 1024

/** Members of a yamux stream. Streams of other multiplexers lack them. */
interface YamuxInternals {
  readonly recvWindow: number
  readonly recvWindowCapacity: number
  sendWindowUpdate?(): void
}

/** Makes an open stream acknowledge small messages together. yamux answers each with a window update, which doubles the packets. */
export function batchWindowUpdates(stream: Stream): Stream {
  const internals = stream as unknown as YamuxInternals
  const send = internals.sendWindowUpdate?.bind(stream)
  if (send === undefined) return stream
  internals.sendWindowUpdate = () => {
    if (internals.recvWindow - internals.recvWindowCapacity >= MIN_UPDATE_BYTES) send()
  }
  return stream
}
