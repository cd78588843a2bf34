import type { Address, Connection } from '@libp2p/interface'
import { isDirect, isRelayed } from './addresses.ts'

/** Whether a peer with these addresses can be dialled only through a relay. */
export function needsRelay(addresses: readonly Address[]): boolean {
  return addresses.length > 0 && addresses.every(({ multiaddr }) => isRelayed(multiaddr))
}

/**
 * Returns how many spare peers a node may now dial through relays. A relayed connection carries no gossip and no DHT, so it is
 * useful only if it becomes direct. Each one that did allows another attempt, and each one that did not takes one away.
 */
export function relayedDialBudget(connections: readonly Connection[]): number {
  const relayed = connections.filter((connection) => !isDirect(connection))
  const upgraded = connections.filter((one) => isDirect(one) && `${one.remoteAddr}`.includes('/webrtc'))
  return 1 + upgraded.length - relayed.length
}
