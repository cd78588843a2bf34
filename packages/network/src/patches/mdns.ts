import { type Clock, createTokenBucket } from '@askee/core'
import { DAY } from '@askee/core/units'
import type { PeerId, PeerInfo } from '@libp2p/interface'
import { mdns } from '@libp2p/mdns'
import type { Multiaddr } from '@multiformats/multiaddr'
import { MDNS_RESPONSE_RATE, MDNS_SERVICE } from '../defaults.ts'
import type { MulticastSchedule } from '../multicast-schedule.ts'
import { isPublicIPv4Listener } from '../reach/addresses.ts'

interface MulticastComponents {
  readonly clock: Clock
  /** Without it, the node sends only one query a day. */
  readonly multicast?: MulticastSchedule
  /** Called for every peer discovered by mDNS. */
  readonly onMulticast: (peer: PeerInfo) => void
}

interface Internals {
  readonly peerName: string
  readonly mdns: { respond(answers: object[]): void; query(name: string, type: 'PTR'): void }
  _onMdnsQuery(query: { questions: { name: string }[] }): void
}

interface Listening {
  readonly peerId: PeerId
  readonly transportManager: { getAddrs(): Multiaddr[] }
}

const RECORD_TTL_SECONDS = 120

/**
 * Creates the mDNS discovery. @libp2p/mdns asks at a fixed interval and answers every query, so that its traffic grows
 * with the square of the nodes. It also advertises only private addresses, which a machine on a campus may lack.
 */
export function multicastDiscovery(
  { clock, multicast, onMulticast }: MulticastComponents,
  port: number | undefined,
): ReturnType<typeof mdns> {
  return (components) => {
    const discovery = mdns({
      serviceTag: MDNS_SERVICE,
      interval: DAY,
      ...(port === undefined ? {} : { port }),
    })(components)
    const internals = discovery as unknown as Internals
    const respond = internals._onMdnsQuery
    const take = createTokenBucket(clock, MDNS_RESPONSE_RATE)
    internals._onMdnsQuery = (query) => {
      if (query.questions[0]?.name !== MDNS_SERVICE || !take()) return
      advertisePublicAddresses(internals, components as unknown as Listening)
      respond(query)
    }
    // Registered before libp2p's own listener, so that the gater knows the peer when it is dialled.
    discovery.addEventListener('peer', (event) => onMulticast(event.detail))
    return Object.assign(discovery, {
      afterStart: () => multicast?.start(() => internals.mdns.query(MDNS_SERVICE, 'PTR')),
      beforeStop: () => multicast?.stop(),
    })
  }
}

function advertisePublicAddresses(
  { peerName, mdns }: Internals,
  { peerId, transportManager }: Listening,
): void {
  const addresses = transportManager.getAddrs().map(String).filter(isPublicIPv4Listener)
  if (addresses.length === 0) return
  const [name, ttl] = [`${peerName}.${MDNS_SERVICE}`, RECORD_TTL_SECONDS]
  mdns.respond([
    { name: MDNS_SERVICE, type: 'PTR', ttl, data: name },
    ...addresses.map((address) => ({ name, type: 'TXT', ttl, data: `dnsaddr=${address}/p2p/${peerId}` })),
  ])
}
