import { BlockList, isIP } from 'node:net'
import { networkInterfaces } from 'node:os'
import type { Multiaddr } from '@multiformats/multiaddr'

/** Builds a list from CIDR ranges that are separated by spaces. */
function subnets(...lines: string[]): BlockList {
  const list = new BlockList()
  for (const range of lines.flatMap((line) => line.split(' '))) {
    const [network = '', prefix] = range.split('/')
    list.addSubnet(network, Number(prefix), isIP(network) === 4 ? 'ipv4' : 'ipv6')
  }
  return list
}

/** The IPv4 ranges of this machine and of local networks. */
const LOCAL_IPV4 =
  '0.0.0.0/8 10.0.0.0/8 100.64.0.0/10 127.0.0.0/8 169.254.0.0/16 172.16.0.0/12 192.168.0.0/16'

/** Special-purpose IPv4 ranges (RFC 6890 and its registry). */
const ipv4 = subnets(
  LOCAL_IPV4,
  // Documentation.
  '192.0.2.0/24 198.51.100.0/24 203.0.113.0/24',
  // Protocol assignments, 6to4 relays, benchmarking, multicast and reserved.
  '192.0.0.0/24 192.88.99.0/24 198.18.0.0/15 224.0.0.0/4 240.0.0.0/4',
)

/**
 * Special-purpose IPv6 ranges, including those that embed an IPv4 address and so may lead to the home network. The list is
 * separate, because Node also matches IPv4 addresses against IPv6 rules, as IPv4-mapped addresses.
 */
const ipv6 = subnets(
  // Unspecified, loopback, IPv4-compatible and IPv4-mapped (RFC 4291), and IPv4-translated (RFC 2765).
  '::/80 ::ffff:0:0:0/96',
  // NAT64 (RFC 6052, RFC 8215), 6to4 (RFC 3056), and Teredo, ORCHID and other protocol assignments (RFC 2928).
  '64:ff9b::/96 64:ff9b:1::/48 2002::/16 2001::/23',
  // Discard-only, documentation and segment routing.
  '100::/64 2001:db8::/32 3fff::/20 5f00::/16',
  // Unique local, link-local, site-local and multicast.
  'fc00::/7 fe80::/10 fec0::/10 ff00::/8',
)

/** Whether a host is anything other than a public IP address. */
export function isPrivateHost(host: string): boolean {
  const family = isIP(host)
  return family === 0 || (family === 4 ? ipv4.check(host, 'ipv4') : ipv6.check(host, 'ipv6'))
}

const local = subnets(LOCAL_IPV4, '::/127 fc00::/7 fe80::/9')
/** Matches host names without a dot, and those in domains that are reserved for local use. */
const LOCAL_NAME = /^[^.]*\.?$|\.(localhost|local|internal|lan|home\.arpa)\.?$/i

/** Whether an IP address or a name denotes this machine or its local network. */
export function isLocalHost(host: string): boolean {
  const family = isIP(host)
  return family === 0 ? LOCAL_NAME.test(host) : local.check(host, family === 4 ? 'ipv4' : 'ipv6')
}

/** Matches a secure WebSocket address with a DNS name. The last label must begin with a letter, to exclude IPs. */
const NAMED_WEBSOCKET = /^\/dns[46]?\/([a-z0-9.-]+\.[a-z][a-z0-9-]*)\/tcp\/\d+\/(?:tls\/ws|wss)(?:\/|$)/i

/** Whether an address is a secure WebSocket with a public DNS name, which passes most firewalls. */
export function isPublicWssAddress(address: Multiaddr | string): boolean {
  const name = NAMED_WEBSOCKET.exec(address.toString())?.[1]
  return name !== undefined && !isLocalHost(name)
}

/** Multiaddr components that are resolved at dial time. */
const NAMES = new Set(['dns', 'dns4', 'dns6', 'dnsaddr', 'unix', 'memory'])

/**
 * Whether an address could lead to a private network: it has a special-purpose IP address or a DNS name, which can
 * resolve to anything. Secure WebSocket names are exempt, because that transport checks the resolved address.
 */
export function mayBePrivate(address: Multiaddr): boolean {
  return address.getComponents().some(({ name, value }, index) => {
    if (name === 'ip4' || name === 'ip6') return value === undefined || isPrivateHost(value)
    return NAMES.has(name) && !(index === 0 && isPublicWssAddress(address))
  })
}

/** Whether this machine has a public IPv4 address, which suggests that peers can reach it. */
export function hasPublicAddress(): boolean {
  return Object.values(networkInterfaces()).some((addresses) =>
    addresses?.some(({ family, address }) => family === 'IPv4' && !isPrivateHost(address)),
  )
}
