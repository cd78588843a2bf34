import { isNamedWebSocket, mayBePrivate } from '@askee/network'
import { multiaddr } from '@multiformats/multiaddr'

/** Where an address is reachable from. */
export type Reach = 'internet' | 'network' | 'machine'

const ORDER: readonly Reach[] = ['internet', 'network', 'machine']
const LOOPBACK = /^\/(ip4\/127\.|ip6\/::1\/)/

export function reachOf(address: string): Reach {
  if (!mayBePrivate(multiaddr(address))) return 'internet'
  return LOOPBACK.test(address) ? 'machine' : 'network'
}

/** Sorts addresses by widest reach, then by shortest text. A secure WebSocket comes first, because it passes firewalls. */
export function sortByReach(addresses: readonly string[]): string[] {
  const rank = (address: string): number =>
    isNamedWebSocket(address) && !address.includes('/webrtc') ? -1 : ORDER.indexOf(reachOf(address))
  return addresses.toSorted((a, b) => rank(a) - rank(b) || a.length - b.length)
}
