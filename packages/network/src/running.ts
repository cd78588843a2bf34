import { errorText, type ListenerSet, type Mesh, type NodeId } from '@askee/core'
import { RELAY_V2_HOP_CODEC } from '@libp2p/circuit-relay-v2'
import type { Connection, PeerId, PeerInfo } from '@libp2p/interface'
import { peerIdFromString } from '@libp2p/peer-id'
import { type Multiaddr, multiaddr } from '@multiformats/multiaddr'
import {
  isBehindVpn,
  ListeningPorts,
  PartnerAddressStore,
  PeerStoreFile,
  relayStatsOf,
  sortByInterface,
  startStunServer,
  testRelay,
} from '#platform'
import { BlockFetcher } from './blocks/fetching.ts'
import { BlockServer } from './blocks/serving.ts'
import { BootstrapPeerTracker } from './bootstrap-peer-tracker.ts'
import { createPeerLookup, dropDepartedPeers } from './closest-peers.ts'
import { monitorConnections, probeConnection, probeSuperseded } from './connection-monitor.ts'
import { ConnectedPeers } from './connections/connected-peers.ts'
import { FullPeers } from './connections/full-peers.ts'
import type { ConnectionLimit, ConnectionStats } from './connections/limit.ts'
import { startConnectionManager } from './connections/manager.ts'
import { withDeadline } from './deadline.ts'
import {
  DEFAULT_LISTEN_ADDRESSES,
  DHT_TIMEOUT_MS,
  MIN_CONNECTED_PEERS,
  REDIAL_INTERVAL_MS,
  REQUEST_PROTOCOL,
} from './defaults.ts'
import { dialAddress } from './dial-address.ts'
import { connectionGater, TrustedAddresses } from './gater.ts'
import type { GossipTopicService } from './gossip.ts'
import type { Libp2pMesh, Libp2pMeshComponents, Libp2pMeshInit } from './init.ts'
import { type AskeeLibp2pNode, createLibp2pNode, usesRelays } from './libp2p-node.ts'
import {
  assertFixedPortsFree,
  explainBindFailure,
  type ListenFailure,
  unsupportedAddressFailure,
} from './listen-failures.ts'
import { MulticastSchedule } from './multicast-schedule.ts'
import { createNeighborDialer } from './neighbors.ts'
import { startAddressExchange } from './partners/address-exchange.ts'
import { PartnerDialer } from './partners/dialer.ts'
import { limitDhtConnections } from './patches/dht-connections.ts'
import { createPeerDiscovery, limitAdvertisedPeers } from './patches/dht-discovery.ts'
import { rateLimitDhtMessages } from './patches/dht-rate-limits.ts'
import { createGossipStreamRepairer } from './patches/gossip-streams.ts'
import { hidePrivateDhtAddresses } from './patches/private-addresses.ts'
import { PeerEvictionTracker } from './peer-eviction.ts'
import { PeerManager } from './peer-manager.ts'
import type { PeerPenalties } from './peer-penalties.ts'
import { createSaver } from './peer-store-saver.ts'
import { startAddressAnnouncer } from './reach/address-announcer.ts'
import {
  getTargetPeerId,
  isDirect,
  isLocalConnection,
  isPublicIPv4Listener,
  isPublished,
  isRelayed,
  isWebRTC,
  preferRelaysInUse,
} from './reach/addresses.ts'
import { DirectConnectionUpgrader } from './reach/direct.ts'
import type { WebRTCTrafficCounter } from './reach/direct-traffic.ts'
import { createHolePunching } from './reach/hole-punching.ts'
import { isLightlyUsed, isSignalingOnly } from './reach/limited-relays.ts'
import { NamedRelays } from './reach/named-relays.ts'
import { PathDiagnosis } from './reach/path-diagnosis.ts'
import { PathTracker } from './reach/path-tracker.ts'
import { RelayFailover } from './reach/relay-failover.ts'
import { createRelayRefresher } from './reach/relay-reservations.ts'
import type { RelayStats } from './reach/relay-stats.ts'
import { ValidatingDhtDatastore } from './records/guarded-datastore.ts'
import { RecordMaintenance } from './records/maintenance.ts'
import { createRecordService, storeRecord } from './records/records.ts'
import { RequestService } from './requests/requests.ts'
import type { RequestDispatcher } from './requests/serving.ts'
import { removeStaleFiles } from './sealed-file.ts'
import { SettlingPeriod } from './settling.ts'

export type PeerEvent = [peer: NodeId, state: 'connected' | 'disconnected']

/** Configuration and state that survive a restart of the mesh: handlers, listeners and penalties. */
export interface MeshContext {
  readonly components: Libp2pMeshComponents
  readonly init: Libp2pMeshInit
  readonly limit: ConnectionLimit
  readonly dispatcher: RequestDispatcher
  readonly offences: PeerPenalties
  readonly gossip: GossipTopicService
  readonly peerListeners: ListenerSet<PeerEvent>
  readonly replacementListeners: ListenerSet<[peer: NodeId]>
  readonly stunServers: () => readonly string[]
}

/** The parts of a started mesh. */
export interface RunningMesh
  extends Pick<
    Mesh,
    'addresses' | 'dial' | 'putRecord' | 'getRecord' | 'closestKnown' | 'closestPeers' | 'stop'
  > {
  readonly node: AskeeLibp2pNode
  addressesOf(peer: NodeId): Promise<string[]>
  neighbors(): NodeId[]
  wasReleased(peer: NodeId): boolean
  forget(peer: NodeId): void
  readonly requests: RequestService
  readonly blocks: BlockFetcher
  readonly blockServer: BlockServer
  readonly traffic: WebRTCTrafficCounter
  readonly listenFailures: readonly ListenFailure[]
  readonly firstPeers: BootstrapPeerTracker
  readonly settling: SettlingPeriod
  readonly paths: PathTracker
  readonly testRelay: Libp2pMesh['testRelay']
  setRelays(addresses: readonly Multiaddr[]): void
  restartUpgrades(): void
  reroute(): void
  connectionStats(): ConnectionStats
  relayStats(): RelayStats | undefined
  /** Announces this node's addresses by gossip. */
  announceAddresses(): Promise<void>
}

/** Builds and starts the parts of the mesh in order. If one part fails to start, the parts already started are stopped. */
export async function startMesh(context: MeshContext, signal?: AbortSignal): Promise<RunningMesh> {
  const { components, init, dispatcher, offences, gossip, peerListeners } = context
  const { identity, clock, timers, random, logger } = components
  const stops: (() => unknown)[] = []
  const stop = async (): Promise<void> => {
    for (const end of stops.splice(0).reverse()) {
      await Promise.resolve()
        .then(end)
        .catch((error: unknown) => logger.warn({ error: errorText(error) }, 'a part did not stop cleanly'))
    }
  }
  try {
    const { isKnown = () => false, isDormant = () => false, isPartner } = init
    const partners =
      init.memory && isPartner && new PartnerAddressStore(init.memory, { ...components, isPartner })
    await partners?.load()
    const trusted = new TrustedAddresses(identity.id, partners)
    const bootstrap = (init.bootstrap ?? []).map((address) => multiaddr(address))
    for (const address of bootstrap) trusted.addAddress(address)
    const announced = init.announce ?? []
    const firstPeers = new BootstrapPeerTracker(bootstrap, clock)
    const period = init.keepingPeriod ?? REDIAL_INTERVAL_MS
    const minimumPeers = Math.min(init.minimumPeers ?? MIN_CONNECTED_PEERS, context.limit.limit)
    const fullPeers = new FullPeers(components, period)
    const known = new PeerEvictionTracker(identity.id)
    const datastore = new ValidatingDhtDatastore(clock, identity.id, known)
    if (init.memory !== undefined) await removeStaleFiles(init.memory)
    const memory = init.memory && new PeerStoreFile(init.memory, known, random, logger)
    const ownRecords = (await memory?.load(datastore)) ?? []
    const ports = init.memory && new ListeningPorts(init.memory, random, logger)
    const listen = init.listen ?? DEFAULT_LISTEN_ADDRESSES
    await assertFixedPortsFree(listen)
    const listenFailures: ListenFailure[] = []
    const multicast = new MulticastSchedule(timers, clock)
    let multicastFound: (peer: PeerInfo) => void = () => {}
    const holePunching = await createHolePunching(
      { ...components, namedServers: context.stunServers, ownAddresses: () => node.getMultiaddrs() },
      usesRelays(init) && init.network === 'public',
    )
    const node: AskeeLibp2pNode = await createLibp2pNode(
      {
        identity,
        clock,
        datastore,
        gater: connectionGater(init.network, offences, trusted, fullPeers),
        dialPolicy: (address) => ({
          proxy: trusted.isNeighbor(getTargetPeerId(address)) ? undefined : init.proxy,
          allowPrivate: init.network === 'local' || trusted.allows(address, getTargetPeerId(address)),
        }),
        isTrusted: (address) => trusted.allows(address, undefined),
        topics: init.topics,
        direct: holePunching.transport,
        onListenError: (address, error) => {
          const failure = explainBindFailure(address.toString(), error)
          if (failure !== undefined) listenFailures.push(failure)
        },
        multicast,
        onMulticast: (peer) => {
          trusted.addPeer(peer.id)
          multicastFound(peer)
        },
      },
      { ...init, listen: (await ports?.restore(listen)) ?? listen },
    )
    const { dht, pubsub, listening } = node.services
    const parts = {
      identity,
      blocks: components.blocks,
      clock,
      timers,
      random,
      logger,
      offences,
      libp2p: node,
    }
    const peers = new ConnectedPeers({ ...parts, known, isKnown, isDormant })
    // A node with an announced address may be behind a TCP proxy, through which every inbound peer looks local.
    const isLocal = (one: Connection): boolean =>
      isLocalConnection(one) &&
      (announced.length === 0 || one.direction === 'outbound' || trusted.isNeighbor(`${one.remotePeer}`))
    const lookup = createPeerLookup(dht, { ...parts, trusted })
    limitDhtConnections(dht, peers, parts)
    dropDepartedPeers(dht, parts)
    if (init.network === 'public')
      hidePrivateDhtAddresses(dht, node, {
        isPublished: (address) => isPublished(address, announced),
        isLocal,
      })
    rateLimitDhtMessages(dht, offences, clock)
    limitAdvertisedPeers(dht, (peer) => peers.get(peer.toString() as NodeId) !== undefined)
    const maintenance = new RecordMaintenance({
      ...parts,
      datastore,
      put: (key, bytes) =>
        withDeadline(timers, DHT_TIMEOUT_MS, undefined, (limit) => storeRecord(dht, key, bytes, limit)),
    })
    maintenance.restore(ownRecords)
    const choose = init.chooseRelays ?? preferRelaysInUse
    const onSwitch = (peer: PeerId): void => {
      requests.move(peer.toString() as NodeId)
      blocks.forgetPath(peer.toString() as NodeId)
    }
    const failover = new RelayFailover({
      ...parts,
      choose,
      onSwitch,
      ping: (one) => probeConnection(one, parts),
    })
    const paths = new PathTracker({
      ...parts,
      best: (peer) => failover.best(peer),
      onPeer: (peer, state) => peerListeners.emit(peer, state),
      onConnectionReplaced: (peer) => context.replacementListeners.emit(peer),
    })
    const requests = new RequestService(identity.id, { ...parts, failover, paths, dispatcher, peers })
    const request: Mesh['request'] = (to, protocol, body, options = {}) =>
      requests.request(to, protocol, body, options)
    const blocks = new BlockFetcher({
      ...parts,
      request,
      isConnected: (peer) => paths.isConnected(peer),
      busyTime: () => performance.eventLoopUtilization().active,
    })
    // A lookup from behind a router opens few connections, except in a large local network.
    const countDialable = (): number => (peers.relayCount > 0 ? trusted.neighbors().length : known.size)
    const settling = new SettlingPeriod({ ...parts, countDialable })
    const discoverPeers = createPeerDiscovery(dht, lookup, parts)
    const isWanted = (peer: NodeId): boolean =>
      peers.get(peer) === undefined && peers.size < context.limit.limit && !init.excluded?.has(peer)
    const partnerDialer = partners && new PartnerDialer({ ...parts, addresses: partners, isWanted })
    const peerManager = new PeerManager(
      {
        ...parts,
        known,
        firstPeers,
        ping: (connection, timeout) => probeConnection(connection, parts, timeout),
        async discoverPeers() {
          // `relayCount` follows libp2p's event, which comes a second after the reservation.
          if (!node.getMultiaddrs().some(isRelayed)) await discoverPeers()
          settling.askedForPeers()
        },
        countRelays: () => peers.relayCount,
        isSettling: () => settling.isRunning,
        onMoved() {
          multicast.restart()
          partnerDialer?.resetBackoffs()
        },
        onPinned: () => save.soon(),
      },
      { bootstrap, minimumPeers, period },
    )
    const named = new Set(bootstrap.map(getTargetPeerId))
    const isDeclaredReachable = init.relayServer === 'on' || announced.length > 0
    const relays = new NamedRelays({ ...parts, trusted, known, firstPeers, peerManager }, bootstrap)
    const refreshRelays = createRelayRefresher({
      ...parts,
      ...listening,
      choose,
      named,
      isDeclaredReachable,
      choiceOf: (relay) => relays.choiceOf(relay) ?? (usesRelays(init) ? undefined : 'never'),
    })
    const needsDirect = (one: Connection): boolean => !(isLightlyUsed(one) && peers.isSpare(one))
    const diagnosis = new PathDiagnosis({
      ...parts,
      needsDirect,
      paths,
      request,
      isKnown,
      findObstacle: holePunching.findObstacle,
    })
    const direct = new DirectConnectionUpgrader({
      ...parts,
      diagnosis,
      needsDirect,
      hasWebRTC: holePunching.transport !== undefined,
      onDirect: onSwitch,
      isUsed: (connection) => requests.usesConnection(connection),
    })
    const save = createSaver(async () => memory?.save(datastore, maintenance.own()), parts)

    multicastFound = createNeighborDialer({ ...parts, peers, trusted, peerManager }, minimumPeers)
    offences.onBlock((peer) => void node.hangUp(peerIdFromString(peer)).catch(() => undefined))
    node.addEventListener('connection:open', ({ detail }) => {
      if (isLocal(detail)) trusted.addHost(detail.remotePeer, detail.remoteAddr)
      probeSuperseded(detail, parts)
    })
    node.addEventListener('connection:close', ({ detail }) => {
      // A spare peer is not worth another circuit on a limited relay. Pinned peers are still redialled.
      if (isSignalingOnly(detail)) peerManager.avoid(detail.remotePeer.toString())
    })
    node.addEventListener('peer:identify', ({ detail }) => {
      const { peerId, connection, protocols, agentVersion, listenAddrs } = detail
      if (connection.direction === 'outbound') known.reached(peerId, clock.now())
      save.soon(known.size)
      if (protocols.includes(RELAY_V2_HOP_CODEC)) {
        // An agent that is starting lacks the protocol too.
        if (!protocols.includes(REQUEST_PROTOCOL) && !agentVersion?.startsWith('askee/'))
          requests.markForeign(connection)
        void refreshRelays()
      }
      if (connection.direction === 'outbound' && !isDirect(connection))
        holePunching.onCircuit(connection.remoteAddr, listenAddrs)
      void direct.identified(connection, protocols)
      failover.spread(connection)
      // Skip a peer that has disconnected: opening a stream would dial whatever address it advertised.
      const isOpen = isDirect(connection) && connection.status === 'open'
      if (isOpen && protocols.includes(REQUEST_PROTOCOL)) requests.prepare(peerId.toString() as NodeId)
    })

    // libp2p withholds a public address until distant peers confirm it, but a campus needs it.
    const listUnconfirmed = (): string[] =>
      listening
        .addresses()
        .filter((at) => isPublicIPv4Listener(at) && !isBehindVpn(at))
        .map((at) => `${at}/p2p/${identity.id}`)
        .filter((at) => !node.getMultiaddrs().some((one) => `${one}` === at))
    if (partners !== undefined) {
      const exchange = { ...parts, addresses: partners, request, dispatcher, isLocal, listUnconfirmed }
      stops.push(() => partners.close(), startAddressExchange(exchange))
    }

    signal?.throwIfAborted()
    stops.push(() => node.stop())
    await node.start()
    for (const address of listen) {
      if (!listening.supports(multiaddr(address))) listenFailures.push(unsupportedAddressFailure(address))
    }
    for (const { address, cause, message } of listenFailures) logger.warn({ address, cause }, message)
    // The operator declared this node reachable, so announce its addresses immediately.
    if (init.relayServer === 'on') listening.announcePublic()
    await ports?.save(listening.addresses())
    stops.push(() => gossip.stop())
    gossip.start(pubsub)
    const announcer = startAddressAnnouncer(gossip, init.network, parts)
    stops.push(announcer.stop)
    const blockServer = new BlockServer(parts, init)
    stops.push(blockServer.open(dispatcher), diagnosis.open(dispatcher))
    stops.push(() => requests.stop())
    await requests.start()
    stops.push(() => save.end())
    stops.push(() => maintenance.stop())
    maintenance.start()
    stops.push(() => peerManager.stop())
    peerManager.start()
    stops.push(() => partnerDialer?.stop())
    partnerDialer?.start(period)
    const connections = startConnectionManager(
      {
        ...parts,
        peers,
        dispatcher,
        request,
        onReleased: (peer) => peerManager.avoid(peer),
        onFull: (peer) => fullPeers.add(peer),
      },
      { ...context.limit, minimumPeers, period },
    )
    stops.push(connections.stop)
    stops.push(monitorConnections(parts, (connection) => peers.isSpare(connection)))
    const repairGossipStreams = createGossipStreamRepairer(node, pubsub)
    const refresh = (): void => {
      repairGossipStreams()
      void refreshRelays()
      direct.refresh()
      diagnosis.refresh()
    }
    stops.push(timers.every(period, refresh))
    if (init.relayServer === 'on') stops.push(await startStunServer(listening.addresses(), parts))
    signal?.throwIfAborted()

    return {
      ...createRecordService(dht, maintenance, parts),
      ...lookup,
      node,
      addresses: () =>
        sortByInterface([...new Set([...node.getMultiaddrs().map(String), ...listUnconfirmed()])]),
      neighbors() {
        multicast.queryNow()
        return trusted.neighbors()
      },
      forget(peer) {
        firstPeers.forget(peer)
        peerManager.unpin(peerIdFromString(peer))
      },
      wasReleased: (peer) => peerManager.isAvoided(peer),
      async addressesOf(peer) {
        const id = peerIdFromString(peer)
        const dialed = node
          .getConnections(id)
          .flatMap(({ direction, remoteAddr }) =>
            direction === 'outbound' && !isWebRTC(remoteAddr) ? [remoteAddr] : [],
          )
        const stored = (await node.peerStore.get(id).catch(() => undefined))?.addresses ?? []
        const addresses = dialed.length > 0 ? dialed : stored.map(({ multiaddr }) => multiaddr)
        return sortByInterface(addresses.map(String)).map((at) =>
          at.endsWith(peer) ? at : `${at}/p2p/${peer}`,
        )
      },
      requests,
      blocks,
      blockServer,
      traffic: holePunching.traffic,
      listenFailures,
      firstPeers,
      settling,
      paths,
      testRelay: (address, options) => testRelay({ ...parts, relays }, address, options),
      setRelays(addresses) {
        relays.set(addresses)
        void refreshRelays()
      },
      restartUpgrades: () => direct.restart(),
      reroute() {
        void refreshRelays()
        void failover.reroute()
      },
      connectionStats: connections.stats,
      relayStats: () => relayStatsOf(node),
      announceAddresses: announcer.announce,
      dial: (address, limit) => dialAddress({ ...parts, trusted, firstPeers, peerManager }, address, limit),
      stop,
    }
  } catch (error) {
    await stop()
    throw error
  }
}
