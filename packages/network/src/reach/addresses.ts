import type { NodeId } from '@askee/core'
import type { Address, Connection } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'
import type { Libp2pMeshInit, RelayPath } from '../init.ts'
import { mayBePrivate } from '../special-addresses.ts'

export type ChooseRelays = NonNullable<Libp2pMeshInit['chooseRelays']>

/** Those in use stay. */
export const chooseUsed: ChooseRelays = (known, count) =>
  [...known]
    .sort((a, b) => Number(b.isUsed) - Number(a.isUsed))
    .slice(0, count)
    .map(({ node }) => node)

const RELAY = /^.*\/p2p\/([^/]+)\/p2p-circuit/
/** The end of an address whose last hop is a relay. */
export const OVER_RELAY = /\/p2p-circuit(\/p2p\/[^/]+)?$/

export function isRelayed(address: Multiaddr): boolean {
  return address.toString().includes('/p2p-circuit')
}

/** Whether no relay carries the connection. libp2p's own `direct` is also true of one over a relay that is connected by WebRTC. */
export function isDirect({ remoteAddr }: Pick<Connection, 'remoteAddr'>): boolean {
  return !OVER_RELAY.test(remoteAddr.toString())
}

/** Whether a relayed address lacks that of the relay: libp2p makes one where the relay is connected by WebRTC. */
export function leadsNowhere(address: Multiaddr): boolean {
  return address.toString().startsWith('/webrtc/')
}

/** The relay of a relayed address. Of two it is the last: the first one only arranged the connection to it. */
export function relayIn(address: Multiaddr): string | undefined {
  return RELAY.exec(address.toString())?.[1]
}

/** The part of the internet that an address is in, by the sizes in which providers get theirs: /16 of IPv4, /32 of IPv6. */
export function networkOf(address: Multiaddr): string {
  const [, kind = '', host = ''] = address.toString().split('/')
  return kind.startsWith('ip') ? host.split(/[.:]/, 2).join('.') : host
}

/** `host:port` of the relays in these addresses: there they answer STUN, too. ICE finds IPv6 addresses without. */
export function stunServersIn(addresses: readonly Multiaddr[]): string[] {
  const servers = addresses.map((address) =>
    /^\/ip4\/([^/]+)\/tcp\/(\d+)\/p2p\/[^/]+\/p2p-circuit/.exec(`${address}`),
  )
  return [...new Set(servers.flatMap((found) => (found === null ? [] : [`${found[1]}:${found[2]}`])))]
}

/** The relay of a relayed address, to choose among others. */
export function relayPathIn(address: Multiaddr, isUsed: boolean): RelayPath | undefined {
  const relay = relayIn(address)
  if (relay === undefined) return undefined
  return { node: relay as NodeId, latency: null, network: networkOf(address), isUsed }
}

/**
 * The order in which a peer's addresses are tried. A relay is at hand at once; a way around it is looked for while it carries the
 * first requests. One that `choose` leaves out comes last.
 */
export function dialOrder(choose: ChooseRelays = chooseUsed): (a: Address, b: Address) => -1 | 0 | 1 {
  return ({ multiaddr: a }, { multiaddr: b }) => {
    const [one, other] = [relayPathIn(a, false), relayPathIn(b, false)]
    if (one !== undefined && other !== undefined && one.node !== other.node) {
      const chosen = choose([one, other], 2)
      if (chosen.length === 1) return chosen[0] === one.node ? -1 : 1
    }
    return Math.sign(rank(a) - rank(b)) as -1 | 0 | 1
  }
}

function rank(address: Multiaddr): number {
  const text = address.toString()
  if (text.includes('/webrtc')) return 4
  // Each relay's first address before the second of any: one that keeps dials back takes a third of their time for each.
  if (isRelayed(address)) return text.startsWith('/ip6/') ? 3.5 : 3
  if (/^\/ip(4\/127\.|6\/::1\/)/.test(text)) return 2
  return mayBePrivate(address) ? 1 : 0
}
