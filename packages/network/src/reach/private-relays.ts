import { type Multiaddr, multiaddr } from '@multiformats/multiaddr'
import { mayBePrivate } from '../special-addresses.ts'
import { getRelayPeerId, getTargetPeerId, isRelayed } from './addresses.ts'

/** Matches addresses that are useless in another subnet: loopback, link-local, and WebRTC, which needs public candidates. */
const UNROUTABLE = /^\/ip4\/(?:127|169\.254)\.|^\/ip6\/(?:::1\/|fe80:)|\/webrtc/

/**
 * Creates the filter for a node's own addresses on the public network. An address over a relay's private address passes only if
 * the relay has no public one and the user chose it. Otherwise any relay could point this node's invitations into home networks.
 * @param isTrusted whether the user supplied the relay's address
 */
export function createPrivateRelayFilter(
  bootstrap: readonly string[],
  isTrusted: (address: Multiaddr) => boolean = () => false,
): (addresses: readonly Multiaddr[]) => Multiaddr[] {
  // A relay that the user named by DNS reports only its IP addresses.
  const named = new Set(
    bootstrap
      .map((text) => multiaddr(text))
      .filter(mayBePrivate)
      .map(getTargetPeerId),
  )
  const preferences: readonly ((address: Multiaddr) => boolean)[] = [
    (address) => !mayBePrivate(address),
    (address) => isTrusted(address) && !UNROUTABLE.test(`${address}`),
    (address) => named.has(getRelayPeerId(address)) && !UNROUTABLE.test(`${address}`),
  ]
  return (addresses) => {
    const byRelay = Map.groupBy(addresses.filter(isRelayed), getRelayPeerId).values()
    const best = byRelay.flatMap((all) =>
      all.filter(preferences.find((test) => all.some(test)) ?? (() => false)),
    )
    return [...addresses.filter((address) => !isRelayed(address)), ...best]
  }
}
