/**
 * libp2p's mDNS discovery, with a socket for each network. @libp2p/mdns sends only along the default route, announces there all
 * private addresses, and queries and responds so often that its traffic grows with the square of the nodes.
 */
import { createSocket, type Socket } from 'node:dgram'
import { platform } from 'node:os'
import { type Clock, createTokenBucket, orUndefined } from '@askee/core'
import type { PeerDiscovery, PeerId, PeerInfo } from '@libp2p/interface'
import { peerIdFromString } from '@libp2p/peer-id'
import { CODE_P2P, type Multiaddr, multiaddr } from '@multiformats/multiaddr'
import { type Answer, AUTHORITATIVE_ANSWER, decode, encode, type Packet } from 'dns-packet'
import { MDNS_RESPONSE_RATE, MDNS_SERVICE } from './defaults.ts'
import { findInterface, listInterfaces, type NetworkInterface } from './interfaces.ts'
import type { MulticastSchedule } from './multicast-schedule.ts'
import { getHost, getTargetPeerId, isPublicIPv4Listener } from './reach/addresses.ts'
import { mayBePrivate } from './special-addresses.ts'

const GROUP = '224.0.0.251'
const DEFAULT_PORT = 5353
const RECORD_TTL_SECONDS = 120
const MAX_TXT_BYTES = 255
const ADDRESS_PREFIX = 'dnsaddr='
const QUERY: Packet = { type: 'query', questions: [{ name: MDNS_SERVICE, type: 'PTR' }] }

interface MulticastComponents {
  readonly clock: Clock
  /** Without it, the node sends only one query. */
  readonly multicast?: MulticastSchedule
  /** Called for every peer discovered by mDNS. */
  readonly onMulticast: (peer: PeerInfo) => void
}

interface NodeComponents {
  readonly peerId: PeerId
  readonly addressManager: { getAddresses(): Multiaddr[] }
  readonly transportManager: { getAddrs(): Multiaddr[] }
}

/** One network. Several interfaces lead to it if, for example, a laptop has both a cable and Wi-Fi. */
interface Link {
  readonly socket: Socket
  readonly interfaces: readonly NetworkInterface[]
  readonly mayRespond: () => boolean
  isReady: boolean
  /** Whether the socket has failed, as when its interface was removed. The next query replaces it. */
  hasFailed: boolean
}

export function multicastDiscovery(
  components: MulticastComponents,
  port: number = DEFAULT_PORT,
): (node: NodeComponents) => PeerDiscovery {
  return (node) => new MulticastDiscovery({ ...components, node }, port) as unknown as PeerDiscovery
}

class MulticastDiscovery extends EventTarget {
  readonly #components: MulticastComponents & { readonly node: NodeComponents }
  readonly #port: number
  /** The links by their interfaces' addresses, best first. */
  #links = new Map<string, Link>()

  constructor(components: MulticastComponents & { readonly node: NodeComponents }, port: number) {
    super()
    this.#components = components
    this.#port = port
  }

  start(): void {
    this.#query(false)
    this.#components.multicast?.start((isSearch) => this.#query(isSearch))
  }

  stop(): void {
    this.#components.multicast?.stop()
    for (const link of this.#links.values()) close(link)
    this.#links.clear()
  }

  /** Follows the changes of the interfaces, and asks each network. A VPN is asked only while the user searches for a computer. */
  #query(isSearch: boolean): void {
    const usable = (orUndefined(listInterfaces) ?? []).filter(({ ipv4 }) => ipv4 !== undefined)
    const previous = this.#links
    this.#links = new Map()
    for (const interfaces of Map.groupBy(usable, networkOf).values()) {
      const key = JSON.stringify(interfaces.map(({ addresses }) => addresses))
      const known = previous.get(key)
      const link = known === undefined || known.hasFailed ? this.#open(interfaces) : known
      if (link === known) previous.delete(key)
      this.#links.set(key, link)
      if (!isSearch && isTunnel(link)) continue
      if (link.isReady) this.#send(link, QUERY)
      else link.socket.once('listening', () => this.#send(link, QUERY))
    }
    for (const link of previous.values()) close(link)
  }

  #open(interfaces: readonly NetworkInterface[]): Link {
    const socket = createSocket({ type: 'udp4', reuseAddr: true })
    const mayRespond = createTokenBucket(this.#components.clock, MDNS_RESPONSE_RATE)
    const link: Link = { socket, interfaces, mayRespond, isReady: false, hasFailed: false }
    const address = interfaces[0]?.ipv4?.address as string
    socket.on('error', () => (link.hasFailed = true))
    // RFC 6762, section 11: a datagram is from the local link if it was sent to the group, or from a local subnet. Node reports
    // neither its destination nor its interface. Only Linux can send from a socket that is bound to the group, and such a socket
    // receives no unicast. Other systems can therefore accept only senders in a local subnet.
    const isMulticastOnly = platform() === 'linux'
    socket.on('message', (datagram, from) => {
      // Linux passes a datagram to all sockets. A sender outside all subnets probably shares the cable of the best link.
      const [best] = isMulticastOnly ? this.#links.values() : []
      if ((this.#linkOf(from.address) ?? best) === link) this.#receive(link, datagram)
    })
    socket.once('listening', () => {
      try {
        socket.addMembership(GROUP, address)
        socket.setMulticastInterface(address)
        socket.setMulticastTTL(255)
        link.isReady = true
      } catch {
        link.hasFailed = true
      }
    })
    socket.bind(this.#port, isMulticastOnly ? GROUP : undefined)
    return link
  }

  #linkOf(host: string): Link | undefined {
    const links = [...this.#links.values()]
    const found = findInterface(
      links.flatMap(({ interfaces }) => interfaces),
      host,
    )
    return found && links.find(({ interfaces }) => interfaces.includes(found))
  }

  #send(link: Link, packet: Packet): void {
    if (!link.isReady) return
    link.socket.send(encode(packet), this.#port, GROUP, (error) => (link.hasFailed ||= Boolean(error)))
  }

  #receive(link: Link, datagram: Buffer): void {
    const packet = orUndefined(() => decode(datagram))
    if (packet?.type === 'query') {
      if (packet.questions?.[0]?.name === MDNS_SERVICE && link.mayRespond()) this.#respond(link)
      return
    }
    const peer = packet && orUndefined(() => readPeer(packet))
    if (peer === undefined || peer.id.equals(this.#components.node.peerId)) return
    // The gater must know the peer before libp2p stores its addresses.
    this.#components.onMulticast(peer)
    this.dispatchEvent(new CustomEvent('peer', { detail: peer }))
  }

  /** Announces the addresses that lie in the link's own subnets. On a campus they may be public. */
  #respond(link: Link): void {
    const { peerId, addressManager, transportManager } = this.#components.node
    const listeners = transportManager.getAddrs().filter((one) => isPublicIPv4Listener(`${one}`))
    const texts = [
      ...addressManager.getAddresses().filter(mayBePrivate),
      ...listeners.map((one) => one.encapsulate(`/p2p/${peerId}`)),
    ]
      .filter((one) => this.#linkOf(getHost(one) ?? '') === link)
      .map((one) => `${ADDRESS_PREFIX}${one}`)
      .filter((text) => text.length <= MAX_TXT_BYTES)
    if (texts.length === 0) return
    const [name, ttl] = [`${peerId}.${MDNS_SERVICE}`, RECORD_TTL_SECONDS]
    const answers: Answer[] = [
      { name: MDNS_SERVICE, type: 'PTR', ttl, data: name },
      ...texts.map((data): Answer => ({ name, type: 'TXT', ttl, data })),
    ]
    this.#send(link, { type: 'response', flags: AUTHORITATIVE_ANSWER, answers })
  }
}

/** A VPN may use the same subnet as the home network. */
function networkOf({ kind, ipv4 }: NetworkInterface): string {
  const mask = ipv4?.netmask.split('.') ?? []
  const subnet = ipv4?.address.split('.').map((byte, index) => Number(byte) & Number(mask[index]))
  return `${subnet}/${mask}/${kind === 'tunnel'}`
}

function isTunnel({ interfaces }: Link): boolean {
  return interfaces[0]?.kind === 'tunnel'
}

function close(link: Link): void {
  link.isReady = false
  link.socket.close()
}

/** @throws Error if an address or the peer's id is malformed */
function readPeer({ answers = [], additionals = [] }: Packet): PeerInfo | undefined {
  if (!answers.some(({ type, name }) => type === 'PTR' && name === MDNS_SERVICE)) return undefined
  const addresses = [...answers, ...additionals]
    .flatMap((record) => (record.type === 'TXT' ? [record.data].flat().map(String) : []))
    .filter((text) => text.startsWith(ADDRESS_PREFIX))
    .map((text) => multiaddr(text.slice(ADDRESS_PREFIX.length)))
  const id = addresses[0] && getTargetPeerId(addresses[0])
  if (id === undefined) return undefined
  return { id: peerIdFromString(id), multiaddrs: addresses.map((one) => one.decapsulateCode(CODE_P2P)) }
}
