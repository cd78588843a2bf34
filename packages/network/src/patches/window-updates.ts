import type { Stream } from '@libp2p/interface'

/** An eighth of yamux's smallest window, so that a sender never has to wait for an update that is held back. */
const MIN_UPDATE_BYTES = 32 * 1024

/** Members of a yamux stream. Streams of other multiplexers lack them. */
interface YamuxInternals {
  recvWindow: number
  maxStreamWindowSize: number
  readonly recvWindowCapacity: number
  onData(data: { readonly byteLength: number }): void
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

/** Limits the data that the peer may send ahead. yamux lets the window grow to 16 MiB. */
export function limitWindow(stream: Stream, bytes: number): void {
  const internals = stream as unknown as YamuxInternals
  if (internals.sendWindowUpdate === undefined) return
  internals.maxStreamWindowSize = bytes
  internals.recvWindow = Math.min(internals.recvWindow, bytes)
}

/**
 * Withholds the window updates of `source` while more than `maxBacklog` of its bytes wait for `sink`. libp2p's pipe queues
 * without limit, and would lose the buffered data of a paused stream that ends.
 */
export function applyBackpressure(source: Stream, sink: Stream, maxBacklog: number): void {
  const internals = source as unknown as YamuxInternals
  const sendUpdate = internals.sendWindowUpdate?.bind(source)
  if (sendUpdate === undefined) return
  const onData = internals.onData.bind(source)
  const send = sink.send.bind(sink)
  let piped = source.readBufferLength
  const update = (): void => {
    if (source.status !== 'open' || piped + sink.writeBufferLength > maxBacklog) return
    try {
      sendUpdate()
    } catch (error) {
      // The source's connection is closing, which must not fail the sink's connection.
      source.abort(error as Error)
    }
  }
  internals.sendWindowUpdate = update
  internals.onData = (data) => {
    piped += data.byteLength
    onData(data)
  }
  sink.send = (data) => {
    piped -= data.byteLength
    return send(data)
  }
  sink.addEventListener('idle', update)
}
