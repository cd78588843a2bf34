import type {
  BlockProgress,
  BlockStore,
  Clock,
  Digest,
  Logger,
  Mesh,
  Milliseconds,
  NodeId,
  Random,
  Timers,
  TopicName,
  TopicRules,
} from '@askee/core'
import type { Identity } from '@askee/keys'
import type { ConnectionStats } from './connections/limit.ts'
import type { BootstrapPeerStatus, DialFailure } from './dial-failures.ts'
import type { ListenFailure } from './listen-failures.ts'
import type { PeerPath } from './reach/paths.ts'
import type { RelayStats } from './reach/relay-stats.ts'
import type { MeshStorage } from './sealed-file.ts'
import type { ProxySettings } from './transports/proxy-settings.ts'

export interface Libp2pMeshComponents {
  readonly identity: Identity
  readonly blocks: BlockStore
  readonly clock: Clock
  readonly timers: Timers
  readonly random: Random
  readonly logger: Logger
}

export type OnOffSetting = 'on' | 'off'

/** A candidate relay, as passed to `chooseRelays`. */
export interface RelayCandidate {
  readonly node: NodeId
  /** Round-trip time to the relay, or null if it has not been measured. */
  readonly latency: Milliseconds | null
  /** The prefix of the relay's IP address. Relays with the same prefix share an internet provider and often an owner. */
  readonly network: string
  readonly isUsed: boolean
}

/** A certificate chain and its private key, in PEM format. */
export interface TlsCertificate {
  readonly cert: string
  readonly key: string
}

export interface Libp2pMeshInit {
  /**
   * The kind of network:
   * - `local`: all hosts are trusted. Private addresses are used and announced.
   * - `public`: a private address is dialled and stored only if `bootstrap` lists it, it is passed to `dial`, it comes from
   *   the local network, or a partner was last connected there.
   */
  readonly network: 'local' | 'public'
  /** The gossip topics and their rules. The node relays no other topic. */
  readonly topics: ReadonlyMap<TopicName, TopicRules>
  /**
   * Authorizes a peer to fetch a block. It is called for every chunk, before any data is read. A refused peer gets
   * `mesh/not-found`. The default allows everything and is only for tests.
   */
  readonly mayFetch?: (peer: NodeId, digest: Digest) => boolean
  /**
   * Resolves when `bytes` of a block may be sent to the peer. Default: no throttling.
   * @throws AskeeError `mesh/rate-limited` if the wait would be too long, or `mesh/paused`; the peer then retries
   */
  readonly paceServing?: (peer: NodeId, digest: Digest, bytes: number, signal?: AbortSignal) => Promise<void>
  /** Called for each piece that is sent to a peer, or postponed. */
  readonly onServing?: (peer: NodeId, digest: Digest, progress: BlockProgress) => void
  /** Multiaddrs to listen on. Default: a free TCP port on every interface. */
  readonly listen?: readonly string[]
  /** Addresses to announce in addition to the discovered ones. */
  readonly announce?: readonly string[]
  /** The certificate for listen addresses that end in `/tls/ws`. */
  readonly tls?: TlsCertificate | undefined
  /** The HTTP proxy for connections that leave the local network. Default: none. */
  readonly proxy?: ProxySettings | undefined
  /** Multiaddrs of the bootstrap peers, each ending in `/p2p/<id>`. */
  readonly bootstrap?: readonly string[]
  /** STUN servers as `HOST:PORT`, in addition to those of Askee relays. Only public addresses are contacted. Default: none. */
  readonly stun?: readonly string[]
  /** Storage for the peer store, partners' addresses, own DHT records and listen ports. Without it nothing survives a restart. */
  readonly memory?: MeshStorage
  /** Peer discovery by mDNS. Default: on. */
  readonly mdns?: OnOffSetting
  /** UDP port for mDNS. Only tests change it. */
  readonly mdnsPort?: number
  /** Dialling and listening through relays. Default: on, but a local network listens only at those of `setRelays`. */
  readonly relayClient?: OnOffSetting
  /** Whether this node acts as a circuit relay for other peers. Default: off. */
  readonly relayServer?: OnOffSetting
  /**
   * Selects at most `count` relays. The default prefers relays already in use, then takes the others in order.
   * @param taken relays that were already selected. Further relays should be in different IP networks from these
   */
  readonly chooseRelays?: (
    known: readonly RelayCandidate[],
    count: number,
    taken?: readonly RelayCandidate[],
  ) => readonly NodeId[]
  /** Port mapping by UPnP. Default: on in public networks, unless the node listens only on loopback. */
  readonly upnp?: OnOffSetting
  /** Reachability probing by AutoNAT. Default: on in public networks, off in local ones. */
  readonly autonat?: OnOffSetting
  /** A `client` answers no DHT queries. Default: `server`. */
  readonly dht?: 'server' | 'client'
  /** Maximum number of connections. Default: as many as the machine's memory and file descriptors allow. */
  readonly maxConnections?: number | undefined
  /** Whether a peer works for this node, or this node for it. Such a peer is never disconnected for an unknown one. */
  readonly isKnown?: (peer: NodeId) => boolean
  /**
   * Whether a live consent links a peer and this node, in either direction. With `memory`, such a peer is redialled at the
   * address where it was last connected, even if that is private.
   */
  readonly isPartner?: (peer: NodeId) => boolean
  /** Whether a known peer has long done no work. On a full node, such a peer gives way to other known peers. */
  readonly isDormant?: (peer: NodeId) => boolean
  /** Peers that lose their places in the gossip mesh. They stay connected, and can still send and receive messages. */
  readonly excluded?: ExcludedPeers
  /** The node dials more peers while it is connected to fewer than this many. Default: 8. */
  readonly minimumPeers?: number
  /** Interval at which lost peers are redialled. Idle timeouts and probation are multiples of it. Default: 5 s. */
  readonly keepingPeriod?: Milliseconds
}

/** The peers that this node has quarantined or isolated. */
export interface ExcludedPeers {
  has(peer: NodeId): boolean
  /** The returned function unsubscribes. */
  onAdded(listener: (peer: NodeId) => void): () => void
}

/** A `Mesh` with diagnostics for the agent's status page and for tests. */
export interface Libp2pMesh extends Mesh {
  /** The peers on which protocols should not rely, for example to store data. */
  readonly excluded?: ExcludedPeers | undefined
  /** Returns a peer's gossipsub score. Below −80, the peer's messages are ignored. */
  scoreOf(peer: NodeId): number
  /** Whether the peer is blocked for misbehavior. */
  isBlocked(peer: NodeId): boolean
  /** Bytes sent and received over WebRTC since the start, with estimated overhead. Node's socket counters do not include them. */
  directBytes(): number
  /** The highest recent rate at which this node has served large blocks, in bytes per second, or 0. */
  uploadRate(): number
  /** Whether the node has just joined a large network. DHT lookups that are not urgent should wait until it has settled. */
  isSettling?(): boolean
  /** Reselects relays immediately. Call it when `chooseRelays` would return a different result. */
  reroute(): void
  /** Replaces `init.stun`. A new server makes the node retry its direct connections at once. */
  setStunServers(servers: readonly string[]): void
  /**
   * Replaces the relays at which the node listens in addition to its bootstrap peers. It may be called before `start`.
   * @throws AskeeError `mesh/invalid-address`
   */
  setRelays(addresses: readonly string[]): void
  /** Tests a relay without starting to use it. */
  testRelay(address: string, options?: RelayTestOptions): Promise<RelayTest>
  /** Returns how each peer is reached. Peers with a `signaling` path do not count as connected. */
  paths(): PeerPath[]
  pathTo(peer: NodeId): PeerPath | undefined
  /** Returns the addresses at which this node has dialed a connected peer, or else the stored ones. Each ends with the peer's ID. */
  addressesOf?(peer: NodeId): Promise<string[]>
  /** Whether the last connection to the peer was closed because neither end needed it, so that the peer is probably online. */
  wasReleased?(peer: NodeId): boolean
  /** Returns the peers that mDNS has found, connected or not, and asks the local network again. */
  neighbors?(): NodeId[]
  /** Returns the number of connected peers, their limit, and how many were turned away. */
  connectionStats(): ConnectionStats
  /** Returns the usage of this node's relay service, or undefined if the node is not a running relay. */
  relayStats(): RelayStats | undefined
  /** Returns the totals of this node's requests since it started. */
  exchanged(): RequestStats
  /**
   * Returns the configured addresses on which the node could not listen; it can still dial out. For an IP address with
   * a fixed port, `start` throws `mesh/cannot-listen` instead.
   */
  listenFailures?(): readonly ListenFailure[]
  /** Returns the connection state of each bootstrap or explicitly dialled peer, with the cause of any failure. */
  firstPeers?(): readonly BootstrapPeerStatus[]
}

/** Totals of a node's outgoing requests and their responses since it started. Incoming requests are not counted. */
export interface RequestStats {
  readonly messages: number
  readonly bytes: number
}

export interface RelayTestOptions {
  /** STUN servers to probe in addition to the relay's own. */
  readonly stun?: readonly string[]
  readonly signal?: AbortSignal
}

export type RelayTest =
  | ({ readonly state: 'unreachable' } & DialFailure)
  | { readonly state: 'not-a-relay' }
  | { readonly state: 'refused' }
  | {
      readonly state: 'ok'
      /** Whether the relay's limits allow only signaling. */
      readonly limited: boolean
      /** Whether the relay has a public address. */
      readonly public: boolean
      /** Whether a STUN server answered. */
      readonly stun: boolean
    }
