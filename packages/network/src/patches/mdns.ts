import { type Clock, createTokenBucket } from '@askee/core'
import type { PeerInfo } from '@libp2p/interface'
import { mdns } from '@libp2p/mdns'
import { MDNS_RESPONSE_RATE, MDNS_SERVICE } from '../defaults.ts'

interface MulticastComponents {
  readonly clock: Clock
  /** Called for every peer discovered by mDNS. */
  readonly onMulticast: (peer: PeerInfo) => void
}

/** Creates the mDNS discovery. Its responses are rate-limited, because otherwise every node would answer every other node. */
export function multicastDiscovery(
  { clock, onMulticast }: MulticastComponents,
  port: number | undefined,
): ReturnType<typeof mdns> {
  return (components) => {
    const discovery = mdns({ serviceTag: MDNS_SERVICE, ...(port === undefined ? {} : { port }) })(components)
    const internals = discovery as unknown as { _onMdnsQuery(query: { questions: { name: string }[] }): void }
    const respond = internals._onMdnsQuery
    const take = createTokenBucket(clock, MDNS_RESPONSE_RATE)
    internals._onMdnsQuery = (query) => {
      if (query.questions[0]?.name === MDNS_SERVICE && take()) respond(query)
    }
    // Registered before libp2p's own listener, so that the gater knows the peer when it is dialled.
    discovery.addEventListener('peer', (event) => onMulticast(event.detail))
    return discovery
  }
}
