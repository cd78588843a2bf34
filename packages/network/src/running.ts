import { errorText, type NodeId } from '@askee/core'
import type { PeerId, PeerInfo } from '@libp2p/interface'
import { peerIdFromString } from '@libp2p/peer-id'
import { multiaddr } from '@multiformats/multiaddr'
import { BlockFetcher } from './blocks/fetching.ts'
import {
  BLOCK_PROTOCOL,
  BLOCK_PROTOCOL_LIMITS,
  COMPRESSED_BLOCK_PROTOCOL,
  COMPRESSED_BLOCK_PROTOCOL_LIMITS,
} from './blocks/protocol.ts'
import { BlockServer } from './blocks/serving.ts'
import { BootstrapPeerTracker } from './bootstrap-peer-tracker.ts'
import { findClosestPeers, getClosestInRoutingTable } from './closest-peers.ts'
import { monitorConnections, probeConnection } from './connection-monitor.ts'
import { withDeadline } from './deadline.ts'
import {
  DEFAULT_LISTEN_ADDRESSES,
  DIAL_TIMEOUT_MS,
  MIN_CONNECTED_PEERS,
  PEER_STORE_FIRST_WRITE_DELAY_MS,
  PEER_STORE_WRITE_DELAY_MS,
  REDIAL_INTERVAL_MS,
  REQUEST_PROTOCOL,
} from './defaults.ts'
import { discoverPeers, limitAdvertisedPeers } from './dht-discovery.ts'
import { dialAddress } from './dial-address.ts'
import { connectionGater, TrustedAddresses } from './gater.ts'
import type { GossipTopicService } from './gossip.ts'
import { createGossipStreamRepairer } from './gossip-streams.ts'
import type { Libp2pMeshComponents, Libp2pMeshInit } from './init.ts'
import { type AskeeLibp2pNode, createLibp2pNode, usesRelays } from './libp2p-node.ts'
import {
  assertFixedPortsFree,
  explainBindFailure,
  type ListenFailure,
  unsupportedAddressFailure,
} from './listen-failures.ts'
import { ListeningPorts } from './listening-ports.ts'
import { PeerEvictionTracker } from './peer-eviction.ts'
import { PeerManager } from './peer-manager.ts'
import type { PeerPenalties } from './peer-penalties.ts'
import { PeerStoreFile } from './peer-store-file.ts'
import { AddressAnnouncer } from './reach/address-announcer.ts'
import { getStunServers, getTargetPeerId, isDirect, preferRelaysInUse } from './reach/addresses.ts'
import { DirectConnectionUpgrader } from './reach/direct.ts'
import { WebRTCTrafficCounter } from './reach/direct-traffic.ts'
import { RelayFailover } from './reach/relay-failover.ts'
import { RelayReservations } from './reach/relay-reservations.ts'
import { startStunServer } from './reach/stun.ts'
import { webRTCTransport } from './reach/webrtc.ts'
import { ValidatingDhtDatastore } from './records/guarded-datastore.ts'
import { RecordMaintenance } from './records/maintenance.ts'
import { storeRecord } from './records/put.ts'
import { rateLimitDhtMessages } from './records/rate-limits.ts'
import { DhtRecordService } from './records/records.ts'
import { RequestService } from './requests/requests.ts'
import type { RequestDispatcher } from './requests/serving.ts'
import { removeStaleFiles } from './sealed-file.ts'

/** Configuration and state that survive a restart of the mesh: handlers, listeners and penalties. */
export interface MeshContext {
  readonly components: Libp2pMeshComponents
  readonly init: Libp2pMeshInit
  readonly dispatcher: RequestDispatcher
  readonly offences: PeerPenalties
  readonly gossip: GossipTopicService
  readonly onPeer: (peer: NodeId, state: 'connected' | 'disconnected') => void
}

/** The parts of a started mesh. */
export interface RunningMesh {
  readonly node: AskeeLibp2pNode
  readonly requests: RequestService
  readonly records: DhtRecordService
  readonly blocks: BlockFetcher
  readonly maintenance: RecordMaintenance
  readonly traffic: Pick<WebRTCTrafficCounter, 'bytes'>
  readonly listenFailures: readonly ListenFailure[]
  readonly firstPeers: BootstrapPeerTracker
  closestKnown(key: Uint8Array, count: number): NodeId[]
  closestPeers(key: Uint8Array, count: number, signal: AbortSignal | undefined): Promise<NodeId[]>
  dial(address: string, signal: AbortSignal | undefined): Promise<NodeId>
  reroute(): void
  /** Announces this node's addresses by gossip. */
  announceAddresses(): Promise<void>
  stop(): Promise<void>
}

/** Builds and starts the parts of the mesh in order. If one part fails to start, the parts already started are stopped. */
export async function startMesh(context: MeshContext, signal?: AbortSignal): Promise<RunningMesh> {
  const { components, init, dispatcher, offences, gossip } = context
  const { identity, blocks: blockStore, clock, timers, random, logger } = components
  const stops: (() => unknown)[] = []
  const stop = async (): Promise<void> => {
    for (const end of stops.splice(0).reverse()) {
      await Promise.resolve()
        .then(end)
        .catch((error: unknown) => logger.warn({ error: errorText(error) }, 'a part did not stop cleanly'))
    }
  }
  try {
    const trusted = new TrustedAddresses()
    const bootstrap = (init.bootstrap ?? []).map((address) => multiaddr(address))
    for (const address of bootstrap) trusted.addAddress(address)
    const firstPeers = new BootstrapPeerTracker(bootstrap, clock)
    const known = new PeerEvictionTracker(identity.id)
    const datastore = new ValidatingDhtDatastore(clock, identity.id, known)
    if (init.memory !== undefined) await removeStaleFiles(init.memory)
    const memory =
      init.memory === undefined ? undefined : new PeerStoreFile(init.memory, known, random, logger)
    const ownRecords = (await memory?.load(datastore)) ?? []
    const ports = init.memory === undefined ? undefined : new ListeningPorts(init.memory, random, logger)
    const listen = init.listen ?? DEFAULT_LISTEN_ADDRESSES
    await assertFixedPortsFree(listen)
    const listenFailures: ListenFailure[] = []
    let multicastFound: (peer: PeerInfo) => void = () => {}
    const usesWebRTC = usesRelays(init) && init.network === 'public'
    const traffic = new WebRTCTrafficCounter()
    const webRTC = usesWebRTC
      ? await webRTCTransport(() => getStunServers(node.getMultiaddrs()), traffic, logger)
      : undefined
    const node = await createLibp2pNode(
      {
        identity,
        clock,
        datastore,
        gater: connectionGater(init.network, offences, trusted),
        dialPolicy: (address) => ({
          proxy: trusted.isNeighbor(getTargetPeerId(address)) ? undefined : init.proxy,
          allowPrivate: init.network === 'local' || trusted.allows(address, getTargetPeerId(address)),
        }),
        topics: init.topics,
        direct: webRTC,
        onListenError: (address, error) => {
          const failure = explainBindFailure(address.toString(), error)
          if (failure !== undefined) listenFailures.push(failure)
        },
        onMulticast: (peer) => {
          trusted.addPeer(peer.id)
          multicastFound(peer)
        },
      },
      { ...init, listen: (await ports?.restore(listen)) ?? listen },
    )
    rateLimitDhtMessages(node.services.dht, offences, clock)
    limitAdvertisedPeers(node.services.dht)
    const maintenance = new RecordMaintenance({
      datastore,
      clock,
      timers,
      random,
      logger,
      put: (key, bytes) =>
        withDeadline(timers, DIAL_TIMEOUT_MS, undefined, (limit) =>
          storeRecord(node.services.dht, key, bytes, limit),
        ),
    })
    maintenance.restore(ownRecords)
    const records = new DhtRecordService({ identity, dht: node.services.dht, clock, timers, maintenance })
    const choose = init.chooseRelays ?? preferRelaysInUse
    const onSwitch = (peer: PeerId): void => requests.move(peer.toString() as NodeId)
    const failover = new RelayFailover({
      ...{ libp2p: node, choose, timers, logger, onSwitch },
      ping: (connection) => probeConnection(connection, { timers, logger }),
    })
    const requests = new RequestService(identity.id, node, failover, dispatcher, offences, timers)
    const blocks = new BlockFetcher({
      blocks: blockStore,
      offences,
      clock,
      timers,
      logger,
      request: (to, body, options, protocol) =>
        requests.request(to, protocol, body, { ...options, repeatable: true }),
    })
    const blockServer = new BlockServer({
      blocks: blockStore,
      offences,
      clock,
      mayFetch: init.mayFetch ?? (() => true),
      ...(init.paceServing === undefined ? {} : { pace: init.paceServing }),
    })
    const peerManager = new PeerManager(
      {
        libp2p: node,
        known,
        firstPeers,
        clock,
        timers,
        random,
        logger,
        ping: (peer, limit) => node.services.ping.ping(peer, { signal: limit }),
        discoverPeers: () => discoverPeers(node.services.dht, node.getPeers(), { random, timers }),
      },
      {
        bootstrap,
        minimumPeers: init.minimumPeers ?? MIN_CONNECTED_PEERS,
        period: init.keepingPeriod ?? REDIAL_INTERVAL_MS,
      },
    )
    const relays = new RelayReservations({
      libp2p: node,
      ...node.services.listening,
      choose,
      logger,
    })
    const direct = new DirectConnectionUpgrader({
      libp2p: node,
      clock,
      timers,
      logger,
      onDirect: onSwitch,
      isUsed: (connection) => requests.usesConnection(connection),
    })
    const save = saver(async () => memory?.save(datastore, maintenance.own()), timers, logger)

    multicastFound = (peer) => {
      if (node.getConnections(peer.id).length > 0) return
      void node.peerStore
        .merge(peer.id, { multiaddrs: peer.multiaddrs })
        .then(() => node.dial(peer.id))
        .catch((error: unknown) =>
          logger.debug({ error: errorText(error) }, 'a multicast peer does not answer'),
        )
    }
    offences.onBlock((peer) => void node.hangUp(peerIdFromString(peer)).catch(() => undefined))
    node.addEventListener('peer:connect', ({ detail }) =>
      context.onPeer(detail.toString() as NodeId, 'connected'),
    )
    node.addEventListener('peer:disconnect', ({ detail }) =>
      context.onPeer(detail.toString() as NodeId, 'disconnected'),
    )
    node.addEventListener('peer:identify', ({ detail: { peerId, connection, protocols } }) => {
      if (connection.direction === 'outbound') known.reached(peerId, clock.now())
      save.soon()
      if (usesRelays(init)) {
        void relays.refresh()
        void direct.identified(connection, protocols)
      }
      // Skip a peer that has disconnected: opening a stream would dial whatever address it advertised.
      const isOpen = isDirect(connection) && connection.status === 'open'
      if (isOpen && protocols.includes(REQUEST_PROTOCOL)) {
        requests.prepare(peerId.toString() as NodeId)
      }
    })

    signal?.throwIfAborted()
    stops.push(() => node.stop())
    await node.start()
    for (const address of listen) {
      if (!node.services.listening.supports(multiaddr(address)))
        listenFailures.push(unsupportedAddressFailure(address))
    }
    for (const { address, cause, message } of listenFailures) logger.warn({ address, cause }, message)
    // The operator declared this node reachable, so announce its addresses immediately.
    if (init.relayServer === 'on') node.services.listening.announcePublic()
    await ports?.save(node.services.listening.addresses())
    stops.push(() => gossip.stop())
    gossip.start(node.services.pubsub)
    const announcer = new AddressAnnouncer({ libp2p: node, gossip, network: init.network, clock, logger })
    stops.push(announcer.listen())
    stops.push(
      dispatcher.handle(BLOCK_PROTOCOL, BLOCK_PROTOCOL_LIMITS, ({ from, body, signal }) =>
        blockServer.serve(from, body, signal),
      ),
      dispatcher.handle(
        COMPRESSED_BLOCK_PROTOCOL,
        COMPRESSED_BLOCK_PROTOCOL_LIMITS,
        ({ from, body, signal }) => blockServer.serve(from, body, signal, 'compressed'),
      ),
    )
    stops.push(() => requests.stop())
    await requests.start()
    stops.push(() => save.end())
    stops.push(() => maintenance.stop())
    maintenance.start()
    stops.push(() => peerManager.stop())
    peerManager.start()
    stops.push(monitorConnections({ libp2p: node, timers, logger }))
    const repairGossipStreams = createGossipStreamRepairer(node, node.services.pubsub)
    const refresh = (): void => {
      repairGossipStreams()
      if (!usesRelays(init)) return
      void relays.refresh()
      direct.refresh()
    }
    stops.push(timers.every(init.keepingPeriod ?? REDIAL_INTERVAL_MS, refresh))
    if (init.relayServer === 'on') {
      stops.push(await startStunServer(node.services.listening.addresses(), { clock, logger }))
    }
    signal?.throwIfAborted()

    const lookups = { dht: node.services.dht, timers, self: identity.id }
    return {
      node,
      requests,
      records,
      blocks,
      maintenance,
      traffic,
      listenFailures,
      firstPeers,
      reroute() {
        if (!usesRelays(init)) return
        void relays.refresh()
        void failover.reroute()
      },
      announceAddresses: () => announcer.announce(),
      closestKnown: (key, count) => getClosestInRoutingTable(lookups, key, count),
      closestPeers: (key, count, limit) => findClosestPeers(lookups, key, count, limit),
      dial: (address, limit) =>
        dialAddress({ libp2p: node, trusted, firstPeers, peerManager, timers }, address, limit),
      stop,
    }
  } catch (error) {
    await stop()
    throw error
  }
}

interface Saver {
  soon(): void
  /** Writes one last time and ignores later save requests, so that the directory can then be removed or reused. */
  end(): Promise<void>
}

/** Debounces writes. The first write has a short delay and later writes have a longer one. `end` writes immediately. */
function saver(
  write: () => Promise<void>,
  timers: Libp2pMeshComponents['timers'],
  logger: Libp2pMeshComponents['logger'],
): Saver {
  let cancel: (() => void) | undefined
  let writing = Promise.resolve()
  let delay = PEER_STORE_FIRST_WRITE_DELAY_MS
  const now = (): Promise<void> => {
    cancel?.()
    cancel = undefined
    delay = PEER_STORE_WRITE_DELAY_MS
    writing = writing.then(write).catch((error: unknown) => {
      logger.warn({ error: errorText(error) }, 'peers could not be written to disk')
    })
    return writing
  }
  let hasEnded = false
  return {
    soon() {
      if (!hasEnded) cancel ??= timers.after(delay, () => void now())
    },
    end() {
      hasEnded = true
      return now()
    },
  }
}
