/** Ranks this machine's network interfaces. The default route cannot do that, because a VPN or a virtual adapter may hold it. */
import { BlockList, isIP } from 'node:net'
import { type NetworkInterfaceInfo, networkInterfaces } from 'node:os'
import { isLocalHost, isPrivateHost } from './special-addresses.ts'

/**
 * Ordered by the chance that the user's other computers are behind the interface. An interface with a router's address, x.x.x.1,
 * usually leads to virtual machines, whatever its name.
 */
const KINDS = ['physical', 'unknown', 'router', 'tunnel', 'virtual', 'loopback'] as const
type InterfaceKind = (typeof KINDS)[number]

/** Matches containers' and virtual machines' networks. `br0`, `vmbr0` and `vEthernet (External)` are bridges to a real network. */
const VIRTUAL_NAME =
  /^(br-[\da-f]{12}|veth(?!ernet)|virbr|lx[cd]br|incusbr|mpqemubr|podman|cni|flannel|cali|cilium|kube-|weave|waydroid|dummy|vboxnet|vmenet|vnic|bridge\d{3}|awdl|llw)|docker|vmnet|virtualbox|wsl|default switch|\((nat|internal)/i
const TUNNEL_NAME =
  /^(u?tun|tap|wg|ppp|ipsec|vti|zt|feth|gpd|ham\d|wt\d)|vpn|tunnel|wireguard|tailscale|zerotier|hamachi|nebula|netbird|nord|proton|mullvad|warp|cscotun|anyconnect/i
const PHYSICAL_NAME = /^(en|eth|wl|wi-?fi)/i
/** Windows calls many adapters "Ethernet 2". These are the hardware addresses of VirtualBox's and VMware's host side. */
const VIRTUAL_MAC = /^(0a:00:27|00:50:56:c0)/i
/** Likewise for OpenVPN's TAP driver, Cisco, Fortinet and GlobalProtect. */
const TUNNEL_MAC = /^(00:ff|00:05:9a|00:09:0f|02:50:41)/i
const NO_MAC = '00:00:00:00:00:00'
/** The address of a guest behind the NAT of VirtualBox or QEMU. */
const GUEST_NAT_ADDRESS = '10.0.2.15'

export interface NetworkInterface {
  readonly kind: InterfaceKind
  readonly addresses: readonly NetworkInterfaceInfo[]
  readonly ipv4: NetworkInterfaceInfo | undefined
  /** The length of the longest prefix by which an IP address belongs to the interface, or 0. */
  match(host: string): number
}

/** Returns the interfaces that are up, best first. */
export function listInterfaces(): NetworkInterface[] {
  return Object.entries(networkInterfaces())
    .map(([name, addresses = []]): NetworkInterface => {
      const ipv4 = addresses.find(({ family }) => family === 'IPv4')
      const matchers = addresses.map(createMatcher)
      const match = (host: string): number => Math.max(0, ...matchers.map((one) => one(host)))
      return { kind: classify(name, ipv4 ?? addresses[0]), addresses, ipv4, match }
    })
    .sort((a, b) => KINDS.indexOf(a.kind) - KINDS.indexOf(b.kind))
}

function createMatcher({ address, cidr }: NetworkInterfaceInfo): (host: string) => number {
  const bits = Number(cidr?.split('/')[1] ?? 0)
  const subnet = new BlockList()
  subnet.addSubnet(address, bits, familyOf(address))
  return (host) => {
    if (host === address) return Number.POSITIVE_INFINITY
    return isIP(host) === isIP(address) && subnet.check(host, familyOf(host)) ? bits : 0
  }
}

/** Returns the interface that has an IP address, or else the one with the narrowest subnet around it. A VPN's may span the home's. */
export function findInterface(
  interfaces: readonly NetworkInterface[],
  host: string,
): NetworkInterface | undefined {
  const matches = interfaces.map(({ match }) => match(host))
  return interfaces[matches.indexOf(Math.max(1, ...matches))]
}

/** Whether an IP address lies in the subnet of one of this machine's interfaces. */
export function isInLocalSubnet(host: string): boolean {
  return findInterface(listInterfaces(), host) !== undefined
}

function classify(name: string, info: NetworkInterfaceInfo | undefined): InterfaceKind {
  if (info === undefined || info.internal) return 'loopback'
  const { address, mac, netmask } = info
  if (VIRTUAL_NAME.test(name) || VIRTUAL_MAC.test(mac) || address === GUEST_NAT_ADDRESS) return 'virtual'
  if (TUNNEL_NAME.test(name) || TUNNEL_MAC.test(mac)) return 'tunnel'
  const isPhysical = PHYSICAL_NAME.test(name)
  if (!isPhysical && (mac === NO_MAC || netmask === '255.255.255.255')) return 'tunnel'
  if (isRouterAddress(address)) return 'router'
  return isPhysical ? 'physical' : 'unknown'
}

/**
 * Sorts this node's or a peer's multiaddrs by the interface in whose subnet they lie, and then IPv4 first. Names and the public
 * addresses of other networks come last. Codes and links take their order of private addresses from here.
 */
export function sortByInterface(addresses: readonly string[]): string[] {
  const interfaces = listInterfaces()
  const rank = (address: string): number => {
    const host = hostOf(address)
    const family = isIP(host)
    const kind = findInterface(interfaces, host)?.kind
    if (kind === undefined && (family === 0 || !isLocalHost(host))) return 2 * KINDS.length
    return 2 * KINDS.indexOf(kind ?? (isRouterAddress(host) ? 'router' : 'unknown')) + Number(family === 6)
  }
  return addresses
    .map((address) => ({ address, rank: rank(address) }))
    .sort((a, b) => a.rank - b.rank)
    .map(({ address }) => address)
}

/** Whether a multiaddr belongs to a VPN beside a real network. Some VPNs use public ranges, which do not lead to this machine. */
export function isBehindVpn(address: string): boolean {
  const interfaces = listInterfaces()
  return (
    findInterface(interfaces, hostOf(address))?.kind === 'tunnel' &&
    interfaces.some(({ kind, ipv4 }) => kind === 'physical' && ipv4 !== undefined)
  )
}

function isRouterAddress(host: string): boolean {
  return host.endsWith('.1') && isPrivateHost(host)
}

function hostOf(address: string): string {
  return address.split('/')[2] ?? ''
}

function familyOf(host: string): 'ipv4' | 'ipv6' {
  return isIP(host) === 6 ? 'ipv6' : 'ipv4'
}
