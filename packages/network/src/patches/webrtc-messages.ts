import { concat } from '@askee/core'
import type { Stream } from '@libp2p/interface'
import type { DataChannel } from 'node-datachannel'

/** The member of a WebRTC stream that sends each buffer of a list. Other streams lack it. */
interface WebRTCInternals {
  _sendMessage?(buffers: Iterable<Uint8Array>): void
}

/** Makes a WebRTC stream send a message together with its length. @libp2p/webrtc sends the length as a packet of its own. */
export function joinLengthPrefixes(stream: Stream): void {
  const internals = stream as WebRTCInternals
  const send = internals._sendMessage?.bind(stream)
  if (send !== undefined) internals._sendMessage = (buffers) => send([concat(...buffers)])
}

/** Drops a data channel's text messages. @libp2p/webrtc takes a text for the length of a buffer, so "-1" would end the process. */
export function ignoreTextMessages(channel: DataChannel): DataChannel {
  const onMessage = channel.onMessage.bind(channel)
  const value: DataChannel['onMessage'] = (listener) =>
    onMessage((message) => {
      if (typeof message !== 'string') listener(message)
    })
  // The native method is read-only.
  return Object.defineProperty(channel, 'onMessage', { value })
}
