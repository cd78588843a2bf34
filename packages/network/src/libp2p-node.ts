import { type Clock, concat, type TopicName, type TopicRules } from '@askee/core'
import type { Identity } from '@askee/keys'
import { autoNAT } from '@libp2p/autonat'
import { privateKeyFromRaw } from '@libp2p/crypto/keys'
import type { GossipSub } from '@libp2p/gossipsub'
import { identifyPush } from '@libp2p/identify'
import type { ConnectionGater, Libp2p, Listener, PeerInfo, PrivateKey } from '@libp2p/interface'
import { type KadDHT, kadDHT, passthroughMapper } from '@libp2p/kad-dht'
import { type Ping, ping } from '@libp2p/ping'
import { yamux } from '@libp2p/yamux'
import type { Multiaddr } from '@multiformats/multiaddr'
import type { Datastore } from 'interface-datastore'
import { createLibp2p, type Libp2pOptions } from 'libp2p'
import {
  createRelayServer,
  createTransports,
  createUpnpService,
  fastNoiseEncrypter,
  multicastDiscovery,
} from '#platform'
import { createInboundGate, createOverloadDetector } from './connections/inbound-gate.ts'
import { resolveConnectionLimit } from './connections/limit.ts'
import {
  DEFAULT_LISTEN_ADDRESSES,
  DHT_MESSAGE_TIMEOUT_MS,
  DHT_PROTOCOL,
  DHT_REPLICATION_FACTOR,
  DHT_SELF_QUERY_INTERVAL_MS,
  IDENTIFY_TIMEOUT_MS,
  MAX_DIAL_TIME_MS,
  MAX_EARLY_STREAMS,
  MAX_PARALLEL_DIALS,
  MAX_PROTOCOL_STREAMS,
  MUXER_PING_INTERVAL_MS,
  PEER_RETENTION_MS,
} from './defaults.ts'
import { createGossipService } from './gossip-service.ts'
import { identifyWithRetries } from './identify.ts'
import type { Libp2pMeshInit, OnOffSetting } from './init.ts'
import type { MulticastSchedule } from './multicast-schedule.ts'
import { abandonSilentAddresses } from './patches/address-timeout.ts'
import { withNewConnectionPerProbe, withoutDhtPings } from './patches/components.ts'
import { overrideConnectionManager } from './patches/connection-manager.ts'
import { type AddressFilter, splitByAudience, withSharedReservations } from './patches/private-addresses.ts'
import { relayDht } from './patches/relay-routing-table.ts'
import { createRelayTransport } from './patches/relay-transport.ts'
import { withConnectionAbort } from './patches/yamux.ts'
import { quietLogger } from './quiet-logger.ts'
import {
  createDialComparator,
  isLoopback,
  isPublished,
  isRelayed,
  lacksRelayHost,
} from './reach/addresses.ts'
import { createPrivateRelayFilter } from './reach/private-relays.ts'
import { createRecordValidators } from './records/validator.ts'
import { isPublicWssAddress, mayBePrivate } from './special-addresses.ts'
import type { DialOptionsResolver } from './transports/dial-options.ts'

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
  /** Whether the user supplied this address, or that of its relay. */
  readonly isTrusted?: (address: Multiaddr) => boolean
  readonly topics: ReadonlyMap<TopicName, TopicRules>
  /** The WebRTC transport for NAT traversal, if the system and the network mode support it. */
  readonly direct?: TransportFactory | undefined
  readonly multicast?: MulticastSchedule
  /** Called for every peer discovered by mDNS. */
  readonly onMulticast: (peer: PeerInfo) => void
  /** Called when a TCP or WebSocket address cannot be bound. */
  readonly onListenError?: (address: Multiaddr, error: unknown) => void
}

type TransportFactory = NonNullable<Libp2pOptions['transports']>[number]

/** Whether the node listens at the relays that it finds. */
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
  const listen = init.listen ?? DEFAULT_LISTEN_ADDRESSES
  // A router cannot forward a port to loopback.
  const upnp = on(init.upnp, open && !listen.every(isLoopback)) ? await createUpnpService() : undefined
  const isRelay = init.relayServer === 'on'
  const { identity, direct, onListenError } = components
  const { dialPolicy = () => ({ proxy: undefined, allowPrivate: false }) } = components
  const { limit: maxConnections } = resolveConnectionLimit(init.maxConnections)
  const maxStreams = maxConnections + MAX_PROTOCOL_STREAMS
  const filterPrivateRelays = createPrivateRelayFilter(init.bootstrap ?? [], components.isTrusted)
  const announce = init.announce ?? []
  // A certificate names a host, so a TLS listener is announced by that name if there is one.
  const isReplaced = (address: Multiaddr): boolean =>
    announce.some(isPublicWssAddress) && /^\/ip[46]\/[^/]+\/tcp\/\d+\/tls\/ws\//.test(`${address}`)
  // A standard relay also reports addresses for QUIC and other transports that agents lack.
  const isUndialable = (address: Multiaddr): boolean =>
    lacksRelayHost(address) || `${address}`.includes('/udp/')
  // `filterPrivateRelays` has already decided on the relayed addresses.
  const isShared: AddressFilter = (address) => !open || isRelayed(address) || isPublished(address, announce)
  const createDht: typeof kadDHT = (options = {}) =>
    isRelay ? relayDht(options, maxConnections) : kadDHT(options)
  return {
    privateKey: signingAs(identity),
    datastore: components.datastore,
    connectionGater: components.gater,
    logger: quietLogger(),
    nodeInfo: { name: 'askee', version: '1' },
    addresses: {
      listen: [...listen, ...(direct === undefined ? [] : ['/webrtc'])],
      announceFilter(addresses) {
        const usable = addresses.filter((one) => !(isRelayed(one) ? isUndialable(one) : isReplaced(one)))
        return open ? filterPrivateRelays(usable) : usable
      },
      appendAnnounce: [...announce],
    },
    transports: [
      ...createTransports(dialPolicy, init.tls).map((create) => reportingBindErrors(create, onListenError)),
      ...(init.relayClient !== 'off' || isRelay ? [createRelayTransport(maxConnections)] : []),
      ...(direct === undefined ? [] : [direct]),
    ],
    connectionEncrypters: [fastNoiseEncrypter],
    // yamux needs one ping of its own to size its window. After that, `monitorConnections` sends the pings.
    // Each relayed connection is a stream of the connection to the relay.
    streamMuxers: [
      withConnectionAbort(
        yamux({
          keepAliveInterval: MUXER_PING_INTERVAL_MS,
          maxInboundStreams: maxStreams,
          maxOutboundStreams: maxStreams,
          maxEarlyStreams: MAX_EARLY_STREAMS,
        }),
      ),
    ],
    peerDiscovery: on(init.mdns, true) ? [multicastDiscovery(components, init.mdnsPort)] : [],
    peerStore: { maxAddressAge: PEER_RETENTION_MS, maxPeerAge: PEER_RETENTION_MS },
    // connection-monitor.ts does this more cheaply.
    connectionMonitor: { enabled: false },
    connectionManager: {
      maxParallelDials: MAX_PARALLEL_DIALS,
      dialTimeout: MAX_DIAL_TIME_MS,
      addressSorter: createDialComparator(init.chooseRelays),
      // `abandonSilentAddresses` gives up much sooner on an address that does not respond.
      addressDialTimeout: MAX_DIAL_TIME_MS,
    },
    transportManager: { faultTolerance: 1 },
    services: {
      admission: overrideConnectionManager(createInboundGate(components.clock, createOverloadDetector())),
      addressTimeout: abandonSilentAddresses,
      identify: (parts) => identifyWithRetries(parts, isShared),
      identifyPush: splitByAudience(
        identifyPush({ runOnLimitedConnection: true, timeout: IDENTIFY_TIMEOUT_MS }),
        isShared,
      ),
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
      pubsub: createGossipService(components.topics, components.clock, init.excluded?.has),
      dht: withoutDhtPings(
        createDht({
          protocol: DHT_PROTOCOL,
          kBucketSize: DHT_REPLICATION_FACTOR,
          querySelfInterval: DHT_SELF_QUERY_INTERVAL_MS,
          initialQuerySelfInterval: DHT_SELF_QUERY_INTERVAL_MS,
          allowQueryWithZeroPeers: true,
          // The gater decides which addresses are stored, and `hidePrivateDhtAddresses` who is told of them.
          peerInfoMapper: passthroughMapper,
          networkDialTimeout: { minTimeout: DHT_MESSAGE_TIMEOUT_MS, maxTimeout: DHT_MESSAGE_TIMEOUT_MS },
          clientMode: init.dht === 'client',
          ...createRecordValidators(components.clock),
        }),
      ),
      ...(on(init.autonat, open) ? { autonat: withNewConnectionPerProbe(autoNAT()) } : {}),
      ...(upnp === undefined ? {} : { upnp }),
      ...(isRelay
        ? { relay: withSharedReservations(createRelayServer(maxConnections, components.clock), isShared) }
        : {}),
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

/** Returns a libp2p private key that signs through `identity`, so that the identity's limits on what it signs still apply. */
function signingAs(identity: Identity): PrivateKey {
  // Passing the public key avoids deriving it in JavaScript, which takes a tenth of the agent's start-up time.
  const key = privateKeyFromRaw(concat(identity.exportSeed(), identity.publicKey))
  return Object.assign(key, {
    sign: (data: Parameters<PrivateKey['sign']>[0]) => identity.sign(data.subarray()),
  })
}
