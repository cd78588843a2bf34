import { networkInterfaces } from 'node:os'
import { BoundedMap, errorText, type Milliseconds, orUndefined, shuffled } from '@askee/core'
import { type Connection, isPeerId, type PeerId } from '@libp2p/interface'
import { peerIdFromString } from '@libp2p/peer-id'
import { isMultiaddr, type Multiaddr } from '@multiformats/multiaddr'
import type { BootstrapPeerTracker } from './bootstrap-peer-tracker.ts'
import {
  INITIAL_REDIAL_BACKOFF_MS,
  MAX_REDIAL_BACKOFF_MS,
  MAX_STORED_PEERS,
  MIN_PEERS_WHILE_SETTLING,
  OFFLINE_BACKOFF_MS,
  REDIALS_PER_ROUND,
  RELEASED_PEER_BACKOFF_MS,
  SHORT_OUTAGE_BACKOFF_MS,
  SHORT_OUTAGE_FAILURES,
  SLEEP_DETECTION_THRESHOLD_MS,
  WAKE_PING_TIMEOUT_MS,
  WAKE_PING_TIMEOUT_PER_CONNECTION_MS,
} from './defaults.ts'
import { withDialDeadline } from './dial-deadline.ts'
import { explainDialFailure } from './dial-failures.ts'
import { dialPeer } from './dial-peer.ts'
import type { MeshParts } from './parts.ts'
import { type PeerEvictionTracker, peerDatastoreKey, peerIdFromDatastoreKey } from './peer-eviction.ts'
import { createDialComparator, getTargetPeerId } from './reach/addresses.ts'
import { RELAY_RESERVATION_COUNT } from './reach/defaults.ts'
import { readAddresses } from './reach/stored-addresses.ts'
import { mayBePrivate } from './special-addresses.ts'

export interface PeerManagerInit {
  readonly bootstrap: readonly Multiaddr[]
  readonly minimumPeers: number
  readonly period: Milliseconds
}

export interface PeerManagerComponents
  extends MeshParts<'libp2p' | 'clock' | 'timers' | 'random' | 'logger'> {
  readonly known: PeerEvictionTracker
  readonly firstPeers: BootstrapPeerTracker
  /** Pings a connection, and aborts it if it does not respond. */
  readonly ping: (connection: Connection, timeout: Milliseconds) => Promise<unknown>
  /** Asks a connected peer for more peers. */
  readonly discoverPeers: () => Promise<void>
  /** Whether the node has just joined a large network. */
  readonly isSettling?: () => boolean
  /** Returns the number of relays at which the node listens. */
  readonly countRelays?: () => number
  /** Called after the machine has slept or changed its addresses. */
  readonly onMoved?: () => void
  /** Called when a peer has been pinned or unpinned. */
  readonly onPinned?: () => void
}

/** Maximum peer store entries examined per redial round. The order is random, so later rounds reach the others. */
const LOOKUPS_PER_ROUND = 100
/** Rounds after which entries without a suitable address are read again, unless the peer store changes sooner. */
const RESCAN_ROUNDS = 60

/** A pinned peer, a bootstrap address, or the addresses of a spare peer. */
type DialTarget = PeerId | Multiaddr | Multiaddr[]

interface Backoff {
  failures: number
  /** Earliest time of the next attempt, on the monotonic clock. */
  notBefore: number
}

/**
 * Keeps this node connected to peers, since libp2p 3 has no auto-dialer.
 * - Pinned peers (bootstrap or explicitly dialled) are redialled until they respond. The first attempt waits for the next
 *   round, so the peers of a restarted node arrive spread over one period.
 * - Spare peers from the peer store are dialled while fewer than `minimumPeers` are connected, but never through a relay. A node that
 *   listens at a relay seeks them only on its local network and among its pinned peers' relays,
 *   or a crowd would besiege the few volunteers with a public address.
 * - If the peer store has too few peers, connected peers are asked for more, because a single peer may not forward all gossip.
 * - After sleep or an address change, dead connections are detected by ping and all backoffs are reset.
 */
export class PeerManager {
  #init: PeerManagerInit
  readonly #components: PeerManagerComponents
  readonly #backoffs = new Map<string, Backoff>()
  /** When each peer whose connection was closed by agreement may be dialled again, on the monotonic clock. */
  readonly #released = new BoundedMap<string, number>(MAX_STORED_PEERS)
  readonly #discoveryBackoff: Backoff = { failures: 0, notBefore: 0 }
  readonly #stopping = new AbortController()
  #cancel: () => void = () => {}
  #round: Promise<void> | undefined
  #wall = 0
  #monotonic = 0
  #interfaces = ''
  /** The peer store entries that had no suitable address, and for how many more rounds they are skipped. */
  #unsuitable = { state: '', rounds: 0, entries: new Set<string>() }

  constructor(components: PeerManagerComponents, init: PeerManagerInit) {
    this.#components = components
    this.#init = init
  }

  start(): void {
    const { clock, timers } = this.#components
    this.#wall = clock.now()
    this.#monotonic = clock.monotonic()
    this.#interfaces = interfaceAddresses()
    this.#cancel = timers.every(this.#init.period, () => this.#tick())
    this.#begin()
  }

  async stop(): Promise<void> {
    this.#cancel()
    this.#stopping.abort()
    await this.#round
  }

  /** Replaces the bootstrap peers, and dials the new ones at once. */
  setBootstrap(bootstrap: readonly Multiaddr[]): void {
    const added = bootstrap.filter((address) => !this.#isBootstrap(address))
    this.#init = { ...this.#init, bootstrap }
    for (const address of added) void this.#dial(address.toString(), address)
  }

  #isBootstrap(address: Multiaddr): boolean {
    return this.#init.bootstrap.some((one) => one.equals(address))
  }

  /** Pins the peer: it is never pruned, and is redialled when its connection is lost. */
  pin(peer: PeerId): void {
    this.#components.known.pin(peer)
    this.#components.onPinned?.()
  }

  unpin(peer: PeerId): void {
    this.#components.known.update(peerDatastoreKey(peer), { kept: false })
    this.#components.onPinned?.()
  }

  /** Prefers other peers to this one for a while, because its connection was closed by agreement or by a limited relay. */
  avoid(peer: string): void {
    this.#released.set(peer, this.#components.clock.monotonic() + RELEASED_PEER_BACKOFF_MS)
  }

  isAvoided(peer: string): boolean {
    return this.#components.clock.monotonic() < (this.#released.get(peer) ?? 0)
  }

  #tick(): void {
    const { clock, logger } = this.#components
    const wall = clock.now() - this.#wall
    const elapsed = clock.monotonic() - this.#monotonic
    this.#wall += wall
    this.#monotonic += elapsed
    const slept = Math.max(wall, elapsed) > this.#init.period + SLEEP_DETECTION_THRESHOLD_MS
    const interfaces = interfaceAddresses()
    const moved = interfaces !== this.#interfaces
    this.#interfaces = interfaces
    if (slept || moved) {
      logger.info({ slept, moved }, 'looking for peers again')
      this.#backoffs.clear()
      this.#discoveryBackoff.notBefore = 0
      this.#unsuitable.rounds = 0
      this.#components.onMoved?.()
      void this.#dropDead()
    }
    this.#begin()
  }

  #begin(): void {
    if (this.#stopping.signal.aborted) return
    const { logger } = this.#components
    this.#round ??= this.#redial()
      .catch((error: unknown) => logger.warn({ error: errorText(error) }, 'looking for peers failed'))
      .finally(() => {
        this.#round = undefined
      })
  }

  /** Aborts the connections that do not respond to a ping. */
  async #dropDead(): Promise<void> {
    const { libp2p, ping } = this.#components
    const connections = libp2p.getConnections()
    // An overloaded requester looks as if it had slept. Dropping its crowd would make all of it reconnect.
    const timeout = WAKE_PING_TIMEOUT_MS + connections.length * WAKE_PING_TIMEOUT_PER_CONNECTION_MS
    await Promise.all(connections.map((connection) => ping(connection, timeout)))
    this.#begin()
  }

  async #redial(): Promise<void> {
    const { libp2p, known, clock, isSettling } = this.#components
    if (this.#backoffs.size > 2 * MAX_STORED_PEERS) this.#backoffs.clear()
    const connections = libp2p.getConnections()
    // `getPeers` would decode every peer id again.
    const connected = new Set(connections.map(({ remotePeer }) => remotePeer.toString()))
    const due = (name: string): boolean => (this.#backoffs.get(name)?.notBefore ?? 0) <= clock.monotonic()
    const bootstrap = this.#init.bootstrap.filter((address) => {
      const peer = getTargetPeerId(address)
      return due(address.toString()) && (peer === undefined || !connected.has(peer))
    })
    for (const { direction, remotePeer } of connections) {
      if (direction === 'outbound') known.reached(remotePeer, clock.now())
    }
    const named = new Set(this.#init.bootstrap.map(getTargetPeerId))
    const wanted = (peer: PeerId): boolean => {
      const name = peer.toString()
      return !connected.has(name) && !named.has(name) && due(name)
    }
    const lost = known.disconnected('kept').map(peerIdFromDatastoreKey).filter(wanted)
    const minimum = Math.min(
      this.#init.minimumPeers,
      isSettling?.() ? MIN_PEERS_WHILE_SETTLING : Number.POSITIVE_INFINITY,
    )
    const missing = Math.max(0, minimum - connected.size - lost.length)
    const more = missing === 0 ? [] : await this.#findSparePeers(connections, wanted, missing)
    if (missing === 0) this.#discoveryBackoff.failures = 0
    else if (more.length < missing && connected.size > 0) await this.#askForPeers()
    const pinned = await this.#dialable(lost, REDIALS_PER_ROUND)
    await Promise.all([
      ...bootstrap.slice(0, REDIALS_PER_ROUND).map((address) => this.#dial(address.toString(), address)),
      ...pinned.map((peer) => this.#dial(peer.toString(), peer)),
      ...more
        .slice(0, REDIALS_PER_ROUND - pinned.length)
        .map(([peer, at]) => this.#dial(peer.toString(), at)),
    ])
  }

  /** Selects stored peers to dial in this round, preferring those that were reached before. */
  async #findSparePeers(
    connections: readonly Connection[],
    wanted: (peer: PeerId) => boolean,
    missing: number,
  ): Promise<[PeerId, Multiaddr[]][]> {
    const { libp2p, known, random, countRelays } = this.#components
    const relayCount = countRelays?.() ?? 0
    const isLocalOnly = relayCount > 0
    const state = [connections.length, isLocalOnly, known.size].join()
    if (state !== this.#unsuitable.state || this.#unsuitable.rounds-- <= 0)
      this.#unsuitable = { state, rounds: RESCAN_ROUNDS, entries: new Set() }
    const { entries: unsuitable } = this.#unsuitable
    const candidates = [known.disconnected('reached'), known.disconnected('advertised')]
      .map((entries) => entries.filter((entry) => !unsuitable.has(entry)))
      .flatMap((entries) => shuffled(entries, random))
      .slice(0, LOOKUPS_PER_ROUND)
      .map(peerIdFromDatastoreKey)
      .filter((peer) => wanted(peer) && (connections.length === 0 || !this.isAvoided(peer.toString())))
    const needsRelay = isLocalOnly && relayCount < RELAY_RESERVATION_COUNT
    const found = needsRelay ? await this.#findRelays(connections, wanted) : []
    for (const peer of candidates) {
      if (found.length >= Math.min(missing, REDIALS_PER_ROUND)) break
      const { direct } = await readAddresses(libp2p, peer)
      const addresses = isLocalOnly ? direct.filter(mayBePrivate) : direct
      if (addresses.length > 0) found.push([peer, addresses])
      else unsuitable.add(peerDatastoreKey(peer))
    }
    return found
  }

  /** Returns the relays of the connected pinned peers, so that a volunteer uses its project's second relay too. */
  async #findRelays(
    connections: readonly Connection[],
    wanted: (peer: PeerId) => boolean,
  ): Promise<[PeerId, Multiaddr[]][]> {
    const { libp2p, known } = this.#components
    const pinned = connections.filter(({ remotePeer }) => known.priority(peerDatastoreKey(remotePeer)).kept)
    const stored = await Promise.all(pinned.map(({ remotePeer }) => readAddresses(libp2p, remotePeer)))
    const addresses = stored.flatMap(({ relayed }) => relayed.map((one) => one.decapsulate('/p2p-circuit')))
    return [...Map.groupBy(addresses, getTargetPeerId)].flatMap(([relay, at]): [PeerId, Multiaddr[]][] => {
      // A peer's address may name an invalid relay.
      const id = orUndefined(() => peerIdFromString(relay ?? ''))
      return id !== undefined && !id.equals(libp2p.peerId) && wanted(id) ? [[id, at]] : []
    })
  }

  /** Asks connected peers for more peers to dial. It asks less and less often, because a small network may have no more peers. */
  async #askForPeers(): Promise<void> {
    const { clock, discoverPeers, logger } = this.#components
    if (clock.monotonic() < this.#discoveryBackoff.notBefore) return
    const wait = Math.min(MAX_REDIAL_BACKOFF_MS, this.#init.period * 2 ** this.#discoveryBackoff.failures)
    this.#discoveryBackoff.failures++
    this.#discoveryBackoff.notBefore = clock.monotonic() + wait
    try {
      await discoverPeers()
    } catch (error) {
      logger.debug({ error: errorText(error) }, 'asking for more peers failed')
    }
  }

  /** Returns the first `count` peers that have an address. */
  async #dialable(peers: readonly PeerId[], count: number): Promise<PeerId[]> {
    const found: PeerId[] = []
    for (const peer of peers) {
      if (found.length >= count) break
      const { addresses } = await this.#components.libp2p.peerStore.get(peer).catch(() => ({ addresses: [] }))
      if (addresses.length > 0) found.push(peer)
    }
    return found
  }

  /** Returns the address to show to the user for a dial: the bootstrap address, or a pinned peer's first address. */
  async #reportedAddress(target: DialTarget): Promise<Multiaddr | undefined> {
    if (isMultiaddr(target)) return target
    if (Array.isArray(target)) return undefined
    const { libp2p, known } = this.#components
    if (!known.priority(peerDatastoreKey(target)).kept) return undefined
    const { addresses } = await libp2p.peerStore.get(target).catch(() => ({ addresses: [] }))
    const address = addresses.toSorted(createDialComparator())[0]?.multiaddr
    return address === undefined || getTargetPeerId(address) === target.toString()
      ? address
      : address.encapsulate(`/p2p/${target}`)
  }

  /** Returns the backoff limit of a pinned peer. It is low while the line is down, because only a dial shows that it is back. */
  #maxPinnedBackoff(failures: number, error: unknown): Milliseconds {
    const isOffline =
      this.#components.libp2p.getConnections().length === 0 &&
      ['timeout', 'no-route', 'name-not-found'].includes(explainDialFailure(error).cause)
    if (failures <= SHORT_OUTAGE_FAILURES) return isOffline ? OFFLINE_BACKOFF_MS : SHORT_OUTAGE_BACKOFF_MS
    return isOffline ? SHORT_OUTAGE_BACKOFF_MS : MAX_REDIAL_BACKOFF_MS
  }

  async #dial(name: string, target: DialTarget): Promise<void> {
    const { libp2p, firstPeers, clock, random } = this.#components
    const reported = await this.#reportedAddress(target)
    try {
      const connection = await withDialDeadline(
        this.#components,
        (options) => (isPeerId(target) ? dialPeer(libp2p, target, options) : libp2p.dial(target, options)),
        { signal: this.#stopping.signal },
      )
      this.#backoffs.delete(name)
      if (reported !== undefined) firstPeers.succeeded(reported, connection.remotePeer.toString())
      if (isMultiaddr(target) && this.#isBootstrap(target)) this.pin(connection.remotePeer)
    } catch (error) {
      if (reported !== undefined) firstPeers.failed(reported, error)
      const failures = (this.#backoffs.get(name)?.failures ?? 0) + 1
      const maxWait = reported === undefined ? MAX_REDIAL_BACKOFF_MS : this.#maxPinnedBackoff(failures, error)
      const wait = Math.min(maxWait, INITIAL_REDIAL_BACKOFF_MS * 2 ** (failures - 1))
      // Jitter, so that the whole network does not redial at the same moment.
      const notBefore = clock.monotonic() + wait / 2 + random.below(wait / 2 + 1)
      this.#backoffs.set(name, { failures, notBefore })
      this.#components.logger.debug({ target: name, failures, error: errorText(error) }, 'a dial failed')
    }
  }
}

/** The scope id reveals an adapter that was replugged, and has therefore left its multicast group. */
function interfaceAddresses(): string {
  return Object.values(networkInterfaces())
    .flatMap((list) => (list ?? []).filter((entry) => !entry.internal))
    .map(({ address, scopeid }) => `${address}%${scopeid}`)
    .sort()
    .join()
}
