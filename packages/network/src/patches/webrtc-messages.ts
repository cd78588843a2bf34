import { concat } from '@askee/core'
import type { Stream } from '@libp2p/interface'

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
