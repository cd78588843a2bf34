import type { NodeId } from '@askee/core'
import { isLocalHost, isPublicWssAddress, mayBePrivate } from '@askee/network'
import { multiaddr } from '@multiformats/multiaddr'

/** How widely an address is reachable: from the internet, the local network or only this machine. */
export type AddressScope = 'internet' | 'network' | 'machine'

const ORDER: readonly AddressScope[] = ['internet', 'network', 'machine']
const LOOPBACK = /^\/(ip4\/127\.|ip6\/::1\/)/
const NAMED = /^\/dns[46]?\//

export function getAddressScope(address: string): AddressScope {
  // An agent's own address has a DNS name only if its operator has announced that.
  const isAnnounced =
    NAMED.test(address) && getRelayId(address) === undefined && !isLocalHost(getHost(address))
  if (isAnnounced || !mayBePrivate(multiaddr(address))) return 'internet'
  return LOOPBACK.test(address) ? 'machine' : 'network'
}

/** Whether the addresses lead to a private network and nowhere else. A public DNS name may lead anywhere. */
export function isForOwnNetwork(addresses: readonly string[]): boolean {
  const remote = addresses.filter((address) => !LOOPBACK.test(address))
  return remote.length > 0 && remote.every((address) => isLocalHost(getHost(address)))
}

/**
 * Sorts addresses from most to least widely reachable. Public secure WebSocket addresses come first, because they pass
 * firewalls. Private hosts keep their order, because the mesh has ranked its interfaces. Otherwise the shorter address comes first.
 */
export function sortByAddressScope(addresses: readonly string[]): string[] {
  const rank = (address: string): number =>
    isPublicWssAddress(address) && !address.includes('/webrtc') ? -1 : ORDER.indexOf(getAddressScope(address))
  const hosts = addresses.map(getHost)
  const place = (address: string): number =>
    getAddressScope(address) === 'network' ? hosts.indexOf(getHost(address)) : 0
  return addresses.toSorted((a, b) => rank(a) - rank(b) || place(a) - place(b) || a.length - b.length)
}

/** Returns the ID with which an address ends. It is not validated. */
export function getPeerId(address: string): NodeId | undefined {
  return /\/p2p\/([^/]+)$/.exec(address)?.[1] as NodeId | undefined
}

/** Returns the ID of the relay that an address leads through, or undefined for a direct address. */
export function getRelayId(address: string): string | undefined {
  return /\/p2p\/([^/]+)\/p2p-circuit/.exec(address)?.[1]
}

/** The name or IP address that an address begins with. A multiaddr's name may contain any character, and users read it. */
export function getHost(address: string): string {
  return (address.split('/')[2] ?? '').replace(/[^\w.:-]/g, '?')
}

/** Returns one host for each relay that these addresses lead through, sorted. */
export function listRelayHosts(addresses: readonly string[]): string[] {
  const relayed = sortByAddressScope(addresses).filter((address) => getRelayId(address) !== undefined)
  const hosts = [...Map.groupBy(relayed, getRelayId).values()].flatMap(([best]) =>
    best ? getHost(best) : [],
  )
  return [...new Set(hosts)].sort()
}

/** Orders addresses for a QR code, which holds only one. A relay comes first, because a firewall may block the direct address. */
export function sortForCode(addresses: readonly string[]): string[] {
  const rank = (address: string): number =>
    2 * ORDER.indexOf(getAddressScope(address)) + (getRelayId(address) === undefined ? 1 : 0)
  return sortByAddressScope(addresses)
    .filter((address) => !address.includes('/webrtc'))
    .sort((a, b) => rank(a) - rank(b))
}

/** Orders addresses for a full link, which holds a few. Each relay's best address comes before any second one of that scope. */
export function sortForLink(addresses: readonly string[]): string[] {
  const sorted = sortByAddressScope(addresses)
  const best = new Set(
    Map.groupBy(sorted, getRelayId)
      .values()
      .map(([first]) => first),
  )
  const rank = (address: string): number =>
    2 * ORDER.indexOf(getAddressScope(address)) + (best.has(address) ? 0 : 1)
  return sorted.sort((a, b) => rank(a) - rank(b))
}
