import { type Clock, concat, type TopicName, type TopicRules } from '@askee/core'
import type { Identity } from '@askee/keys'
import { autoNAT } from '@libp2p/autonat'
import { circuitRelayServer, circuitRelayTransport } from '@libp2p/circuit-relay-v2'
import { privateKeyFromRaw } from '@libp2p/crypto/keys'
import type { GossipSub } from '@libp2p/gossipsub'
import { identify, identifyPush } from '@libp2p/identify'
import type {
  ConnectionGater,
  Libp2p,
  Listener,
  PeerInfo,
  PrivateKey,
  TopologyFilter,
} from '@libp2p/interface'
import { type KadDHT, kadDHT, passthroughMapper, removePrivateAddressesMapper } from '@libp2p/kad-dht'
import { mdns } from '@libp2p/mdns'
import { type Ping, ping } from '@libp2p/ping'
import { yamux } from '@libp2p/yamux'
import type { Multiaddr } from '@multiformats/multiaddr'
import type { Datastore } from 'interface-datastore'
import { createLibp2p, type Libp2pOptions } from 'libp2p'
import {
  DEFAULT_LISTEN_ADDRESSES,
  DHT_MESSAGE_TIMEOUT_MS,
  DHT_PROTOCOL,
  DHT_REPLICATION_FACTOR,
  DHT_SELF_QUERY_INTERVAL_MS,
  DIAL_TIMEOUT_MS,
  INBOUND_CONNECTIONS_PER_SECOND,
  MAX_CONNECTIONS,
  MAX_INBOUND_HANDSHAKES,
  MAX_PARALLEL_DIALS,
  MAX_RELAY_RESERVATIONS,
  MDNS_SERVICE,
  MUXER_PING_INTERVAL_MS,
  PEER_RETENTION_MS,
  RELAY_DATA_LIMIT_BYTES,
  RELAY_DURATION_LIMIT_MS,
} from './defaults.ts'
import { fastNoiseEncrypter } from './fast-noise.ts'
import { createGossipService } from './gossip-service.ts'
import type { Libp2pMeshInit, OnOffSetting } from './init.ts'
import { quietLogger } from './quiet-logger.ts'
import { createDialComparator, isRelayed, lacksRelayHost } from './reach/addresses.ts'
import {
  withDirectConnectionsFirst,
  withNewConnectionPerProbe,
  withoutDhtPings,
  withoutHostlessAddresses,
} from './reach/libp2p-workarounds.ts'
import { createRecordValidators } from './records/validator.ts'
import { isPublicWssAddress, mayBePrivate } from './special-addresses.ts'
import type { DialOptionsResolver } from './transports/dial-options.ts'
import { tcpTransport } from './transports/tcp.ts'
import { webSocketTransport } from './transports/websocket.ts'

export type AskeeLibp2pServices = {
  dht: KadDHT
  pubsub: GossipSub
  ping: Ping
  listening: ListeningService
} & Record<string, unknown>
/** A libp2p service that exposes the transports' listeners and the addresses to which they are bound. */
export interface ListeningService {
  addresses(): string[]
  listeners(): Listener[]
  /** Whether an enabled transport can listen on this kind of address. */
  supports(address: Multiaddr): boolean
  listen(address: Multiaddr): Promise<void>
  /** Announces the public listen addresses immediately, whereas libp2p would wait for four peers to confirm them. */
  announcePublic(): void
}
export type AskeeLibp2pNode = Libp2p<AskeeLibp2pServices>

export interface Libp2pNodeComponents {
  readonly identity: Identity
  readonly clock: Clock
  readonly datastore: Datastore
  readonly gater: ConnectionGater
  /** How addresses are dialled. Default: no proxy, and DNS names must not resolve to private addresses. */
  readonly dialPolicy?: DialOptionsResolver
  readonly topics: ReadonlyMap<TopicName, TopicRules>
  /** The WebRTC transport for NAT traversal, if the system and the network mode support it. */
  readonly direct?: TransportFactory | undefined
  /** Called for every peer discovered by mDNS. */
  readonly onMulticast: (peer: PeerInfo) => void
  /** Called when a TCP or WebSocket address cannot be bound. */
  readonly onListenError?: (address: Multiaddr, error: unknown) => void
}

/**
 * A filter that disables libp2p's relay discovery, because `createRelayRefresher` selects relays. If both tried to reserve, they
 * would race and could leave a reservation pending forever.
 */
const NO_DISCOVERY: TopologyFilter = { has: () => true, add() {}, remove() {} }

type TransportFactory = NonNullable<Libp2pOptions['transports']>[number]

/** Whether the node dials and listens through relays. */
export function usesRelays({ relayClient, network }: Libp2pMeshInit): boolean {
  return relayClient === undefined ? network === 'public' : relayClient === 'on'
}

/** Builds the libp2p options: enabled transports and services, and their limits. */
export async function buildLibp2pOptions(
  components: Libp2pNodeComponents,
  init: Libp2pMeshInit,
): Promise<Libp2pOptions<AskeeLibp2pServices>> {
  const open = init.network === 'public'
  const on = (value: OnOffSetting | undefined, byDefault: boolean): boolean =>
    value === undefined ? byDefault : value === 'on'
  // Imported lazily: it takes 6 MB and is the slowest import after libp2p itself.
  const upnp = on(init.upnp, open) ? (await import('@libp2p/upnp-nat')).uPnPNAT() : undefined
  const isRelay = init.relayServer === 'on'
  const dht = init.dht ?? (open ? 'automatic' : 'server')
  const { identity, direct, onListenError } = components
  const { dialPolicy = () => ({ proxy: undefined, allowPrivate: false }) } = components
  const reservations = {
    maxReservations: MAX_RELAY_RESERVATIONS,
    defaultDataLimit: BigInt(RELAY_DATA_LIMIT_BYTES),
    defaultDurationLimit: RELAY_DURATION_LIMIT_MS,
  }
  const announce = init.announce ?? []
  // A certificate names a host, so a TLS listener is announced by that name if there is one.
  const isReplaced = (address: Multiaddr): boolean =>
    announce.some(isPublicWssAddress) && /^\/ip[46]\/[^/]+\/tcp\/\d+\/tls\/ws\//.test(`${address}`)
  return {
    privateKey: signingAs(identity),
    datastore: components.datastore,
    connectionGater: components.gater,
    logger: quietLogger(),
    nodeInfo: { name: 'askee', version: '1' },
    addresses: {
      listen: [...(init.listen ?? DEFAULT_LISTEN_ADDRESSES), ...(direct === undefined ? [] : ['/webrtc'])],
      announceFilter: (addresses) =>
        addresses.filter((address) =>
          isRelayed(address)
            ? !(lacksRelayHost(address) || (open && mayBePrivate(address)))
            : !isReplaced(address),
        ),
      appendAnnounce: [...announce],
    },
    transports: [
      reportingBindErrors(tcpTransport(dialPolicy), onListenError),
      reportingBindErrors(webSocketTransport(dialPolicy, init.tls), onListenError),
      ...(usesRelays(init) || isRelay ? [relayTransport()] : []),
      ...(direct === undefined ? [] : [direct]),
    ],
    connectionEncrypters: [fastNoiseEncrypter],
    // yamux needs one ping of its own to size its window. After that, `monitorConnections` sends the pings.
    streamMuxers: [yamux({ keepAliveInterval: MUXER_PING_INTERVAL_MS })],
    peerDiscovery: on(init.mdns, true) ? [multicast(components.onMulticast, init.mdnsPort)] : [],
    peerStore: { maxAddressAge: PEER_RETENTION_MS, maxPeerAge: PEER_RETENTION_MS },
    // connection-monitor.ts does this more cheaply.
    connectionMonitor: { enabled: false },
    connectionManager: {
      maxConnections: init.maxConnections ?? MAX_CONNECTIONS,
      maxParallelDials: MAX_PARALLEL_DIALS,
      maxIncomingPendingConnections: MAX_INBOUND_HANDSHAKES,
      inboundConnectionThreshold: INBOUND_CONNECTIONS_PER_SECOND,
      dialTimeout: DIAL_TIMEOUT_MS,
      allow: [...(init.allowInbound ?? [])],
      addressSorter: createDialComparator(init.chooseRelays),
      // A relay often has two addresses. If it stalls both dials, there is still time to try the other relay.
      addressDialTimeout: Math.floor(DIAL_TIMEOUT_MS / 3),
      // `PeerManager` reconnects. libp2p's own logic gives up after its retries and drops the keep-alive tag.
      reconnectRetries: 0,
    },
    transportManager: { faultTolerance: 1 },
    services: {
      identify: identify({ runOnLimitedConnection: true }),
      identifyPush: identifyPush({ runOnLimitedConnection: true }),
      ping: ping(),
      listening: ({ transportManager, addressManager }) => ({
        addresses: () => transportManager.getAddrs().map(String),
        listeners: () => transportManager.getListeners(),
        supports: (address) => transportManager.listenTransportForMultiaddr(address) !== undefined,
        listen: (address) => transportManager.listen([address]),
        announcePublic() {
          for (const address of transportManager.getAddrs()) {
            if (!isRelayed(address) && !mayBePrivate(address))
              addressManager.confirmObservedAddr(address, { type: 'transport' })
          }
        },
      }),
      pubsub: createGossipService(components.topics),
      dht: withoutDhtPings(
        kadDHT({
          protocol: DHT_PROTOCOL,
          kBucketSize: DHT_REPLICATION_FACTOR,
          querySelfInterval: DHT_SELF_QUERY_INTERVAL_MS,
          initialQuerySelfInterval: DHT_SELF_QUERY_INTERVAL_MS,
          allowQueryWithZeroPeers: true,
          peerInfoMapper: open ? removePrivateAddressesMapper : passthroughMapper,
          networkDialTimeout: { minTimeout: DHT_MESSAGE_TIMEOUT_MS, maxTimeout: DHT_MESSAGE_TIMEOUT_MS },
          ...(dht === 'automatic' ? {} : { clientMode: dht === 'client' }),
          ...createRecordValidators(components.clock),
        }),
      ),
      ...(on(init.autonat, open) ? { autonat: withNewConnectionPerProbe(autoNAT()) } : {}),
      ...(upnp === undefined ? {} : { upnp }),
      ...(isRelay ? { relay: withDirectConnectionsFirst(circuitRelayServer({ reservations })) } : {}),
    } as NonNullable<Libp2pOptions<AskeeLibp2pServices>['services']>,
  }
}

/** Creates a libp2p node without starting it. */
export async function createLibp2pNode(
  components: Libp2pNodeComponents,
  init: Libp2pMeshInit,
): Promise<AskeeLibp2pNode> {
  return createLibp2p({ ...(await buildLibp2pOptions(components, init)), start: false })
}

function relayTransport(): TransportFactory {
  const transport = circuitRelayTransport({ discoveryFilter: NO_DISCOVERY })
  return withDirectConnectionsFirst(withoutHostlessAddresses(transport))
}

/** Wraps a transport to report failed binds, which libp2p discards when it is configured to tolerate them. */
function reportingBindErrors(
  create: TransportFactory,
  onError: Libp2pNodeComponents['onListenError'],
): TransportFactory {
  return (components) => {
    const transport = create(components)
    const createListener = transport.createListener.bind(transport)
    transport.createListener = (options) => {
      const listener = createListener(options)
      const listen = listener.listen.bind(listener)
      listener.listen = (address) =>
        listen(address).catch((error: unknown) => {
          onError?.(address, error)
          throw error
        })
      return listener
    }
    return transport
  }
}

type DiscoveryFactory = NonNullable<Libp2pOptions['peerDiscovery']>[number]

function multicast(found: (peer: PeerInfo) => void, port: number | undefined): DiscoveryFactory {
  return (components) => {
    const discovery = mdns({ serviceTag: MDNS_SERVICE, ...(port === undefined ? {} : { port }) })(components)
    // Registered before libp2p's own listener, so that the gater knows the peer when it is dialled.
    discovery.addEventListener('peer', (event) => found(event.detail))
    return discovery
  }
}

/** Returns a libp2p private key that signs through `identity`, so that the identity's limits on what it signs still apply. */
function signingAs(identity: Identity): PrivateKey {
  // Passing the public key avoids deriving it in JavaScript, which takes a tenth of the agent's start-up time.
  const key = privateKeyFromRaw(concat(identity.exportSeed(), identity.publicKey))
  return Object.assign(key, {
    sign: (data: Parameters<PrivateKey['sign']>[0]) => identity.sign(data.subarray()),
  })
}
