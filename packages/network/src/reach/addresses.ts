import { digestOf, type NodeId, utf8 } from '@askee/core'
import type { Address, Connection } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'
import type { Libp2pMeshInit, RelayCandidate } from '../init.ts'
import { isLocalHost, isPrivateHost, isPublicWssAddress, mayBePrivate } from '../special-addresses.ts'
import { DEFAULT_RELAY_PORT } from './defaults.ts'

export type RelaySelector = NonNullable<Libp2pMeshInit['chooseRelays']>

/** Default relay selection, which prefers the relays already in use. */
export const preferRelaysInUse: RelaySelector = (known, count) =>
  [...known]
    .sort((a, b) => Number(b.isUsed) - Number(a.isUsed))
    .slice(0, count)
    .map(({ node }) => node)

/**
 * Wraps a selector so that it sees the relays in an order of this node's own (rendezvous hashing). Nodes then spread evenly over
 * relays that the selector rates the same.
 */
export function spreadOverRelays(self: NodeId, choose: RelaySelector = preferRelaysInUse): RelaySelector {
  return (known, count, taken) => {
    const ranked = known.map((relay) => ({ relay, rank: digestOf(utf8(`${self}/${relay.node}`)) }))
    const sorted = ranked.sort((a, b) => (a.rank < b.rank ? -1 : 1)).map(({ relay }) => relay)
    return choose(sorted, count, taken)
  }
}

const RELAY = /^.*\/p2p\/([^/]+)\/p2p-circuit/
/** Matches the `/p2p-circuit` suffix of a relayed address. */
export const CIRCUIT_SUFFIX_PATTERN = /\/p2p-circuit(\/p2p\/[^/]+)?$/

/** Returns the id of the peer that an address leads to. */
export function getTargetPeerId(address: Multiaddr): string | undefined {
  return address.getComponents().findLast(({ name }) => name === 'p2p')?.value
}

export function isRelayed(address: Multiaddr): boolean {
  return address.toString().includes('/p2p-circuit')
}

/** Whether the connection is not relayed. libp2p's `direct` flag is wrongly true if the relay is itself reached by WebRTC. */
export function isDirect({ remoteAddr }: Pick<Connection, 'remoteAddr'>): boolean {
  return !CIRCUIT_SUFFIX_PATTERN.test(remoteAddr.toString())
}

/** Whether the other end of a connection is on this machine or its local network. */
export function isLocalConnection({ remoteAddr }: Pick<Connection, 'remoteAddr'>): boolean {
  const host = getHost(remoteAddr)
  return host !== undefined && !isRelayed(remoteAddr) && isLocalHost(host)
}

/** Whether a connection is relayed or uses WebRTC. Either costs traffic that a plain connection does not. */
export function crossesRouters({ remoteAddr }: Pick<Connection, 'remoteAddr'>): boolean {
  return isRelayed(remoteAddr) || isWebRTC(remoteAddr)
}

export function isWebRTC(address: Multiaddr): boolean {
  return `${address}`.includes('/webrtc')
}

/** Returns the IP address or name with which an address begins. */
export function getHost(address: Multiaddr): string | undefined {
  return /^\/(?:ip[46]|dns[46]?)\/([^/]+)/.exec(`${address}`)?.[1]
}

export function isLoopback(address: Multiaddr | string): boolean {
  return /^\/ip(4\/127\.|6\/::1\/)/.test(`${address}`)
}

/**
 * Whether two direct addresses lie in the same private range, such as 10.0.0.0/8 or loopback. That tells a home network from a VPN,
 * and still spans the subnets of a campus.
 */
export function sharePrivateRange(one: Multiaddr, other: Multiaddr): boolean {
  const rangeOf = (remoteAddr: Multiaddr): string | undefined =>
    isLocalConnection({ remoteAddr }) ? /^\/ip(?:4\/\d+|6\/[^:]*)/.exec(`${remoteAddr}`)?.[0] : undefined
  return rangeOf(one) !== undefined && rangeOf(one) === rangeOf(other)
}

/** Whether an address is public, or begins with one that the operator has announced. */
export function isPublished(address: Multiaddr, announced: readonly string[]): boolean {
  return !mayBePrivate(address) || announced.some((one) => `${address}/`.startsWith(`${one}/`))
}

/** Whether a listen address is a plain TCP port on a public IPv4 address. */
export function isPublicIPv4Listener(address: string): boolean {
  return !isPrivateHost(/^\/ip4\/([^/]+)\/tcp\/\d+$/.exec(address)?.[1] ?? '')
}

/** Whether a relayed address lacks the relay's host, as happens when this node is connected to the relay by WebRTC. */
export function lacksRelayHost(address: Multiaddr): boolean {
  return address.toString().startsWith('/webrtc/')
}

/** Returns the peer id of the last relay in a relayed address. Any relay before it was used only for WebRTC signaling. */
export function getRelayPeerId(address: Multiaddr): string | undefined {
  return RELAY.exec(address.toString())?.[1]
}

/** Returns the prefix that an internet provider typically owns (/16 for IPv4, /32 for IPv6), or the name of a DNS address. */
export function getNetworkPrefix(address: Multiaddr): string {
  const [, kind = '', host = ''] = address.toString().split('/')
  return kind.startsWith('ip') ? host.split(/[.:]/, 2).join('.') : host
}

/** Returns the `host:port` at which each relay in these addresses serves STUN, if it is an Askee relay. IPv6 needs no STUN. */
export function getStunServers(addresses: readonly Multiaddr[]): string[] {
  const servers = addresses.filter(isRelayed).flatMap((address) => {
    const [, host, port, next] = /^\/(?:ip4|dns4?)\/([^/]+)\/tcp\/(\d+)\/([^/]+)/.exec(`${address}`) ?? []
    return host === undefined ? [] : [`${host}:${next === 'p2p' ? port : DEFAULT_RELAY_PORT}`]
  })
  return [...new Set(servers)]
}

/** Describes the relay of a relayed address as a candidate for selection. */
export function toRelayCandidate(address: Multiaddr, isUsed: boolean): RelayCandidate | undefined {
  const relay = getRelayPeerId(address)
  if (relay === undefined) return undefined
  return { node: relay as NodeId, latency: null, network: getNetworkPrefix(address), isUsed }
}

/**
 * Returns a comparator that sorts a peer's addresses in dialling order. Relayed addresses come before WebRTC addresses, because a
 * relay is usable immediately and carries the first requests while WebRTC connects. Relays that `choose` excludes come last,
 * and its order breaks ties.
 */
export function createDialComparator(
  choose: RelaySelector = preferRelaysInUse,
): (a: Address, b: Address) => -1 | 0 | 1 {
  return ({ multiaddr: a }, { multiaddr: b }) => {
    const [one, other] = [toRelayCandidate(a, false), toRelayCandidate(b, false)]
    const byKind = Math.sign(rank(a) - rank(b)) as -1 | 0 | 1
    if (one === undefined || other === undefined || one.node === other.node) return byKind
    const chosen = choose([one, other], 2)
    if (chosen.length === 2 && byKind !== 0) return byKind
    return chosen[0] === one.node ? -1 : 1
  }
}

function rank(address: Multiaddr): number {
  const text = address.toString()
  if (isWebRTC(address)) return 4
  // Try every relay's first address before any second one: each stalled address costs a third of the dial timeout.
  // A secure WebSocket comes first: a firewall drops other ports silently, and that would use up the timeout.
  if (isPublicWssAddress(address)) return isRelayed(address) ? 2.5 : -1
  if (isRelayed(address)) return text.startsWith('/ip6/') ? 3.5 : 3
  if (isLoopback(text)) return 2
  return mayBePrivate(address) ? 1 : 0
}
