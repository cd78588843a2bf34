/** Both patterns admit only characters that are safe in a content security policy. */
const SECURE =
  /^\/(?:dns[46]?|ip4)\/([a-z\d.-]+)\/tcp\/(\d+)\/(?:tls\/ws|wss)\/p2p\/\w+(?:\/p2p-circuit\/p2p\/\w+)?$/i
const LOOPBACK = /^\/ip4\/(127\.0\.0\.1)\/tcp\/(\d+)\/ws\/p2p\/\w+(?:\/p2p-circuit\/p2p\/\w+)?$/

export interface TabPeer {
  readonly address: string
  /** The origin of its WebSocket. */
  readonly origin: string
}

/**
 * Returns the addresses of an invitation that a browser can dial. A plain WebSocket on this machine counts only if there is no
 * secure one, and the page uses it only while it is itself served from this machine.
 */
export function findTabPeers(addresses: readonly string[]): TabPeer[] {
  const matching = (pattern: RegExp, scheme: string): TabPeer[] =>
    addresses.flatMap((address) => {
      const [, host, port] = pattern.exec(address) ?? []
      return host === undefined ? [] : [{ address, origin: `${scheme}://${host}:${port}` }]
    })
  const secure = matching(SECURE, 'wss')
  return secure.length > 0 ? secure : matching(LOOPBACK, 'ws')
}
