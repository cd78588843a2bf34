import type { Multiaddr } from '@multiformats/multiaddr'
import { createStunSelector, webRTCTransport } from '#platform'
import type { MeshParts } from '../parts.ts'
import { getStunServers } from './addresses.ts'
import { MAX_NAMED_RELAYS, MAX_WEBRTC_CONNECTIONS } from './defaults.ts'
import { WebRTCTrafficCounter } from './direct-traffic.ts'
import type { RelayReason } from './paths.ts'

interface Components extends MeshParts<'clock' | 'timers' | 'random' | 'logger'> {
  /** Returns the STUN servers that the user named or consented to. */
  readonly namedServers: () => readonly string[]
  readonly ownAddresses: () => readonly Multiaddr[]
}

export interface HolePunching {
  /** Undefined if the node has no WebRTC. */
  readonly transport: Awaited<ReturnType<typeof webRTCTransport>>
  readonly traffic: WebRTCTrafficCounter
  /**
   * Adds the relays of the latest circuit's peer to the STUN servers. The node may have no reservation yet, or only on a
   * relay that blocks UDP.
   */
  onCircuit(address: Multiaddr, peerAddresses: readonly Multiaddr[]): void
  findObstacle(isLimitedRelay: boolean): Promise<RelayReason>
}

/** Creates the WebRTC transport together with its STUN servers. */
export async function createHolePunching(components: Components, isEnabled: boolean): Promise<HolePunching> {
  const { namedServers, ownAddresses } = components
  let circuits: Multiaddr[] = []
  let peerServers: string[] = []
  const stun = createStunSelector(components, () => [
    ...namedServers(),
    ...getStunServers([...circuits, ...ownAddresses()]),
    ...peerServers,
  ])
  const traffic = new WebRTCTrafficCounter(components.clock)
  const transport = isEnabled ? await webRTCTransport(() => stun.select(), traffic, components) : undefined
  return {
    transport,
    traffic,
    onCircuit(address, peerAddresses) {
      circuits = [address]
      peerServers = getStunServers(peerAddresses).slice(0, MAX_NAMED_RELAYS)
    },
    async findObstacle(isLimitedRelay) {
      if (transport === undefined) return 'unsupported'
      if (traffic.open >= MAX_WEBRTC_CONNECTIONS) return 'too-many'
      const result = await stun.check()
      if (result === 'answers') return 'routers'
      // A standard relay is not expected to serve STUN.
      const isExpected = namedServers().length > 0 || (result === 'silent' && !isLimitedRelay)
      return isExpected ? 'stun-unreachable' : 'no-stun'
    },
  }
}
