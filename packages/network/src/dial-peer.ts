import type { Connection, Libp2p, PeerId } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'
import type { DialProgressOptions } from './dial-deadline.ts'
import { explainDialFailure } from './dial-failures.ts'

/**
 * Dials a peer at its stored addresses, or at a given one. libp2p joins a running dial to the same peer instead, which may have
 * only an outdated address, or none. If such a dial fails, the intended addresses are therefore tried afterwards.
 */
export async function dialPeer(
  libp2p: Pick<Libp2p, 'dial'>,
  peer: PeerId | Multiaddr,
  options: Partial<DialProgressOptions> = {},
): Promise<Connection> {
  let hasJoined = false
  const onProgress: DialProgressOptions['onProgress'] = (event) => {
    hasJoined ||= event.type === 'dial-queue:already-in-dial-queue'
    options.onProgress?.(event)
  }
  try {
    return await libp2p.dial(peer, { ...options, onProgress })
  } catch (error) {
    if (!hasJoined || options.signal?.aborted || explainDialFailure(error).cause === 'busy') throw error
    return libp2p.dial(peer, options)
  }
}
