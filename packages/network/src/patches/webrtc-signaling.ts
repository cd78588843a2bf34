import type { Connection, Stream } from '@libp2p/interface'

/** The member of the WebRTC transport that handles an inbound signaling stream. */
interface WebRTCTransportInternals {
  _onProtocol(stream: Stream, connection: Connection, signal: AbortSignal): Promise<void>
}

/**
 * Makes an inbound WebRTC attempt and its signaling stream fail together. @libp2p/webrtc keeps an attempt that the dialer has reset
 * until its timeout, so that it counts against the limit of connections. If that limit refuses one, it leaves the dialer waiting.
 */
export function linkSignalingFailures<T extends object>(transport: T): T {
  const internals = transport as unknown as WebRTCTransportInternals
  const onProtocol = internals._onProtocol.bind(transport)
  internals._onProtocol = async (stream, connection, signal) => {
    const abandoned = new AbortController()
    stream.addEventListener('close', () => stream.status === 'reset' && abandoned.abort(), { once: true })
    try {
      await onProtocol(stream, connection, AbortSignal.any([signal, abandoned.signal]))
    } catch (error) {
      stream.abort(error as Error)
      throw error
    }
  }
  return transport
}
