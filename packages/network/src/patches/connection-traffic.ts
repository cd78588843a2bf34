import type { Connection, MessageStream, Stream } from '@libp2p/interface'
import { BULK_REQUEST_PROTOCOL, REQUEST_PROTOCOL } from '../defaults.ts'

/** Private members of libp2p's connection. */
interface ConnectionInternals {
  /** The transport's byte stream, below encryption. On WebRTC it carries nothing, because each stream is a data channel. */
  readonly maConn: MessageStream
}

type WebRTCStream = Stream & { readonly channel: { readonly bufferedAmount: number } }

/**
 * Observes a connection for signs of life. A sender receives yamux's window updates; on WebRTC, its send queue shrinks.
 * libp2p exposes no traffic of a single connection, so a ping that waits behind data would look like a dead peer.
 * @returns a function that ends the observation, and returns whether the peer has sent or accepted data
 */
export function observeTraffic(connection: Connection): () => boolean {
  const { maConn } = connection as unknown as ConnectionInternals
  const channels = connection.streams.filter(isRequestChannel)
  const queued = channels.map(({ channel }) => channel.bufferedAmount)
  let hasTraffic = false
  const onTraffic = (): void => {
    hasTraffic = true
  }
  for (const source of [maConn, ...channels]) source.addEventListener('message', onTraffic)
  for (const stream of channels) stream.addEventListener('drain', onTraffic)
  return () => {
    for (const source of [maConn, ...channels]) source.removeEventListener('message', onTraffic)
    for (const stream of channels) stream.removeEventListener('drain', onTraffic)
    const hasShrunk = ({ status, channel }: WebRTCStream, i: number): boolean =>
      status === 'open' && channel.bufferedAmount < (queued[i] as number)
    return hasTraffic || channels.some(hasShrunk)
  }
}

/** Whether this is a WebRTC request stream that has its reader. A stream's only listener would consume the reader's data. */
function isRequestChannel(stream: Stream): stream is WebRTCStream {
  return (
    'channel' in stream &&
    stream.status === 'open' &&
    [REQUEST_PROTOCOL, BULK_REQUEST_PROTOCOL].includes(stream.protocol) &&
    stream.listenerCount('message') > 0
  )
}
