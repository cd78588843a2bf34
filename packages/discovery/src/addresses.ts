import { isPublicWssAddress, mayBePrivate } from '@askee/network'
import { multiaddr } from '@multiformats/multiaddr'

/** How widely an address is reachable: from the internet, the local network or only this machine. */
export type AddressScope = 'internet' | 'network' | 'machine'

const ORDER: readonly AddressScope[] = ['internet', 'network', 'machine']
const LOOPBACK = /^\/(ip4\/127\.|ip6\/::1\/)/

export function getAddressScope(address: string): AddressScope {
  if (!mayBePrivate(multiaddr(address))) return 'internet'
  return LOOPBACK.test(address) ? 'machine' : 'network'
}

/**
 * Sorts addresses from most to least widely reachable. Public secure WebSocket addresses come first, because they pass
 * firewalls. Of two equally reachable addresses, the shorter one comes first.
 */
export function sortByAddressScope(addresses: readonly string[]): string[] {
  const rank = (address: string): number =>
    isPublicWssAddress(address) && !address.includes('/webrtc') ? -1 : ORDER.indexOf(getAddressScope(address))
  return addresses.toSorted((a, b) => rank(a) - rank(b) || a.length - b.length)
}
