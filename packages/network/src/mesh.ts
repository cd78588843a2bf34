import { AskeeError, ListenerSet, MAX_STUN_SERVERS, type NodeId } from '@askee/core'
import type { Multiaddr } from '@multiformats/multiaddr'
import { idleConnectionStats, resolveConnectionLimit } from './connections/limit.ts'
import { GossipTopicService } from './gossip.ts'
import type { Libp2pMesh, Libp2pMeshComponents, Libp2pMeshInit } from './init.ts'
import { PeerPenalties } from './peer-penalties.ts'
import { spreadOverRelays } from './reach/addresses.ts'
import { ADDRESSES_TOPIC, addressTopicRules } from './reach/addresses-topic.ts'
import { parseRelayAddress } from './reach/relay-address.ts'
import { RequestDispatcher } from './requests/serving.ts'
import type { PeerEvent, RunningMesh } from './running.ts'

/** Creates a node's mesh. Handlers and listeners may be registered before `start`, and stay registered after `stop`. */
export function createLibp2pMesh(components: Libp2pMeshComponents, init: Libp2pMeshInit): Libp2pMesh {
  const { identity, clock, logger } = components
  const topics = new Map([...init.topics, [ADDRESSES_TOPIC, addressTopicRules]])
  const offences = new PeerPenalties(clock, logger)
  const dispatcher = new RequestDispatcher(clock, logger, offences)
  const gossip = new GossipTopicService(identity.id, topics, clock, logger)
  const peerListeners = new ListenerSet<PeerEvent>()
  const replacementListeners = new ListenerSet<[peer: NodeId]>()
  const limit = resolveConnectionLimit(init.maxConnections)
  let stunServers = (init.stun ?? []).slice(0, MAX_STUN_SERVERS)
  let relays: readonly Multiaddr[] = []
  const context = {
    components,
    init: { ...init, topics, chooseRelays: spreadOverRelays(identity.id, init.chooseRelays) },
    limit,
    dispatcher,
    offences,
    gossip,
    peerListeners,
    replacementListeners,
    stunServers: () => stunServers,
  }
  let running: RunningMesh | undefined
  // libp2p's own `getPeers` decodes every peer id on each call.
  const connected = new Set<NodeId>()
  peerListeners.add(
    (peer, state) => void (state === 'connected' ? connected.add(peer) : connected.delete(peer)),
  )

  const started = (): RunningMesh => {
    if (running === undefined) throw new AskeeError('mesh/stopped', 'the mesh is not running')
    return running
  }

  return {
    self: identity.id,
    async start(signal) {
      if (running !== undefined) return
      // Imported lazily, so that a program that never starts a mesh does not load libp2p.
      const { startMesh } = await import('./running.ts')
      running = await startMesh(context, signal)
      running.setRelays(relays)
    },
    async stop() {
      const stopping = running
      running = undefined
      await stopping?.stop()
      connected.clear()
    },
    addresses: () => running?.addresses() ?? [],
    listenFailures: () => running?.listenFailures ?? [],
    firstPeers: () => running?.firstPeers.list(connected) ?? [],
    peers: () => (running === undefined ? [] : [...connected]),
    isConnected: (peer) => running !== undefined && connected.has(peer),
    onPeer: peerListeners.add,
    onConnectionReplaced: replacementListeners.add,
    dial: async (address, signal) => started().dial(address, signal),
    forget: (peer) => running?.forget(peer),
    request: async (to, protocol, body, options = {}) =>
      started().requests.request(to, protocol, body, options),
    handle: (protocol, limits, handler) => dispatcher.handle(protocol, limits, handler),
    async publish(topic, body) {
      const { announceAddresses } = started()
      if (topics.get(topic)?.answered === true) await announceAddresses()
      await gossip.publish(topic, body)
    },
    subscribe: (topic, listener) => gossip.subscribe(topic, listener),
    putRecord: async (record, options) => started().putRecord(record, options),
    getRecord: async (key, options) => started().getRecord(key, options),
    closestKnown: (key, count) => started().closestKnown(key, count),
    closestPeers: async (key, count, options) => started().closestPeers(key, count, options),
    putBlock: async (bytes) => started().blocks.put(bytes),
    getBlock: async (digest, options) => started().blocks.get(digest, options),
    downloadBlock: async (digest, options) => started().blocks.download(digest, options),
    uploadRate: () => running?.blockServer.uploadRate ?? 0,
    directBytes: () => running?.traffic.bytes() ?? 0,
    connectionStats: () => running?.connectionStats() ?? idleConnectionStats(limit),
    relayStats: () => running?.relayStats(),
    isSettling: () => running?.settling.isRunning ?? true,
    reroute: () => running?.reroute(),
    setStunServers(servers) {
      const before = stunServers
      stunServers = servers.slice(0, MAX_STUN_SERVERS)
      if (stunServers.some((server) => !before.includes(server))) running?.restartUpgrades()
    },
    setRelays(addresses) {
      relays = addresses.map(parseRelayAddress)
      running?.setRelays(relays)
    },
    testRelay: async (address, options) => started().testRelay(address, options),
    paths: () => running?.paths.list() ?? [],
    addressesOf: async (peer) => started().addressesOf(peer),
    wasReleased: (peer) => running?.wasReleased(peer) ?? false,
    neighbors: () => running?.neighbors() ?? [],
    pathTo: (peer) => running?.paths.get(peer),
    exchanged: () => running?.requests.exchanged ?? { messages: 0, bytes: 0 },
    excluded: init.excluded,
    scoreOf: (peer) => gossip.score(peer),
    isBlocked: (peer) => offences.isBlocked(peer),
  }
}
