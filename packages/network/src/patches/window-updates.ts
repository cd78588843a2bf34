import type { Stream } from '@libp2p/interface'

/** A receiver answers at least once for this many bytes. */
const PROGRESS_BYTES = 32 * 1024
/** The type of yamux's frame. */
const WINDOW_UPDATE = 1

/** Members of a yamux stream. Streams of other multiplexers lack them. */
interface YamuxInternals {
  recvWindow: number
  maxStreamWindowSize: number
  readonly recvWindowCapacity: number
  readonly streamId: number
  sendFrame(header: { type: number; flag: number; streamID: number; length: number }): void
  onData(data: { readonly byteLength: number }): void
  sendWindowUpdate?(): void
}

/**
 * Makes a stream show its sender that data is arriving, with window updates that grant nothing. yamux itself is silent until half
 * of the window is used. On a slow line, the sender would take that for a dead connection, because its ping waits behind the data.
 */
export function acknowledgeProgress(stream: Stream): Stream {
  const internals = stream as unknown as YamuxInternals
  const send = internals.sendWindowUpdate?.bind(stream)
  if (send === undefined) return stream
  let acknowledged = internals.recvWindowCapacity
  internals.sendWindowUpdate = () => {
    send()
    const capacity = internals.recvWindowCapacity
    if (capacity > acknowledged) acknowledged = capacity
    else if (acknowledged - capacity >= PROGRESS_BYTES) {
      acknowledged = capacity
      internals.sendFrame({ type: WINDOW_UPDATE, flag: 0, streamID: internals.streamId, length: 0 })
    }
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
