import { errorText, getOrInsert, type NodeId } from '@askee/core'
import type { Connection, PeerId, Stream } from '@libp2p/interface'
import { type Multiaddr, multiaddr } from '@multiformats/multiaddr'
import { withDialDeadline } from '../dial-deadline.ts'
import type { RelayCandidate } from '../init.ts'
import type { MeshParts } from '../parts.ts'
import { isDirect, type RelaySelector, toRelayCandidate } from './addresses.ts'
import {
  MAX_NAMED_RELAYS,
  RELAY_PROBE_DELAY_MS,
  RELAY_PROBE_TIMEOUT_MS,
  RELAY_SPREAD_DELAY_MS,
} from './defaults.ts'
import { isSignalingOnly } from './limited-relays.ts'

/** Maximum interval between checks of a connection with a pending request, in multiples of `RELAY_PROBE_DELAY_MS`. */
const MAX_PROBE_BACKOFF = 8

export interface RelayFailoverComponents extends MeshParts<'libp2p' | 'clock' | 'timers' | 'logger'> {
  readonly choose: RelaySelector
  /** Pings a connection and resolves to whether the other end responded. */
  readonly ping: (connection: Connection) => Promise<boolean>
  /** Called when requests to the peer should move to another connection. */
  readonly onSwitch: (peer: PeerId) => void
}

interface Relay {
  readonly path: RelayCandidate
  readonly addresses: Multiaddr[]
}

/** Moves the traffic with a peer to another relay when the current relay stalls or is no longer selected. */
export class RelayFailover {
  readonly #components: RelayFailoverComponents
  /** How many times each connection has delivered data. New data shows that a slow link is alive while a ping is still queued. */
  readonly #activity = new WeakMap<Connection, number>()
  /** Connections that stalled and have not answered a ping since. */
  readonly #stalled = new WeakSet<Connection>()
  /** Connections that have ever stalled. They rank lower, so that a consistently slow relay is not chosen again. */
  readonly #suspected = new WeakSet<Connection>()
  /** The failover check in progress for each connection, shared by all waiting requests. */
  readonly #searches = new WeakMap<Connection, Promise<boolean>>()
  /** Connections that were opened over a chosen relay, and so stay on it. */
  readonly #placed = new WeakSet<Connection>()
  /** The dials in progress, by peer and relay. libp2p does not merge forced dials. */
  readonly #dials = new Map<string, Promise<boolean>>()

  constructor(components: RelayFailoverComponents) {
    this.#components = components
  }

  /** Returns the preferred open connection: direct before relayed, then stalled ones, and limited relays last. */
  best(peer: PeerId): Connection | undefined {
    const open = this.#components.libp2p.getConnections(peer).filter(({ status }) => status === 'open')
    const full = open.filter((one) => !isSignalingOnly(one))
    const usable = full.filter((one) => !this.#stalled.has(one))
    return (
      open.find(isDirect) ??
      usable.find((one) => !this.#suspected.has(one)) ??
      usable[0] ??
      full[0] ??
      open[0]
    )
  }

  /** Counts traffic on the stream as evidence that the relay is forwarding. Call it for every stream. */
  follow(connection: Connection, stream: Stream): void {
    if (isDirect(connection)) return
    const onActivity = (): void =>
      void this.#activity.set(connection, (this.#activity.get(connection) ?? 0) + 1)
    stream.addEventListener('message', onActivity)
    stream.addEventListener('drain', onActivity)
  }

  /**
   * Resolves once this connection has stalled and another connection to the peer is available.
   * @throws the signal's reason
   */
  async replaced(connection: Connection, signal: AbortSignal): Promise<void> {
    for (let backoff = 1; ; backoff = Math.min(2 * backoff, MAX_PROBE_BACKOFF)) {
      await this.#components.timers.sleep(backoff * RELAY_PROBE_DELAY_MS, signal)
      const search =
        this.#searches.get(connection) ??
        this.#search(connection).finally(() => this.#searches.delete(connection))
      this.#searches.set(connection, search)
      if (await search) return
    }
  }

  /** Awaits a stream being opened. Returns undefined if the relay stalls and another connection becomes available first. */
  async unlessReplaced(connection: Connection, opening: Promise<Stream>): Promise<Stream | undefined> {
    if (isDirect(connection)) return opening
    const end = new AbortController()
    const stream = await Promise.race([opening, this.replaced(connection, end.signal)]).finally(() =>
      end.abort(),
    )
    if (stream !== undefined) return stream
    void opening.then((late) => late.close()).catch(() => undefined)
    return undefined
  }

  /** Reconnects over another relay to each peer whose current relay is no longer selected, if the peer has another relay. */
  async reroute(): Promise<void> {
    const { libp2p, choose } = this.#components
    for (const connection of libp2p.getConnections()) {
      const relay = relayOf(connection)
      if (relay === undefined) continue
      const relays = await this.#relaysOf(connection.remotePeer)
      relays.delete(relay.node)
      if (choose([relay, ...pathsOf(relays)], 1)[0] === relay.node) continue
      this.#stalled.add(connection)
      if (await this.#openOther(connection)) await connection.close().catch(() => undefined)
    }
  }

  /**
   * Moves a connection that this node dialled to the relay that it prefers among the peer's. An invitation leads everybody through
   * the same relay, and this spreads them. Either end leaves a limited relay for any that carries work.
   * Call it once the peer's addresses are known.
   */
  spread(connection: Connection): void {
    if (isDirect(connection) || (connection.direction === 'inbound' && !isSignalingOnly(connection))) return
    const cancel = this.#components.timers.after(
      RELAY_SPREAD_DELAY_MS,
      () => void this.#moveToPreferred(connection),
    )
    connection.addEventListener('close', cancel, { once: true })
  }

  async #moveToPreferred(connection: Connection): Promise<void> {
    const { choose, onSwitch } = this.#components
    const peer = connection.remotePeer
    if (this.#placed.has(connection) || this.best(peer) !== connection) return
    const relays = await this.#relaysOf(peer)
    for (const next of choose(pathsOf(relays), isSignalingOnly(connection) ? MAX_NAMED_RELAYS : 1)) {
      if (next === relayOf(connection)?.node || !(await this.#dialOver(peer, relays.get(next) as Relay)))
        continue
      this.#stalled.add(connection)
      onSwitch(peer)
      return connection.close().catch(() => undefined)
    }
  }

  /** Pings the connection. Returns true if it has stalled and another connection to the peer could be opened. */
  async #search(connection: Connection): Promise<boolean> {
    const { ping, timers } = this.#components
    const before = this.#activity.get(connection)
    const answered = ping(connection)
    const timeout = RELAY_PROBE_TIMEOUT_MS + Math.min(connection.rtt ?? 0, RELAY_PROBE_TIMEOUT_MS)
    const isAlive = await Promise.race([answered, timers.sleep(timeout).then(() => false)])
    if (isAlive || this.#activity.get(connection) !== before) return false
    this.#suspect(connection)
    return this.#openOther(connection)
  }

  /**
   * Marks every connection to the same peer over the same relay as stalled, until that connection answers a ping. There are two
   * such connections if both sides dialled.
   */
  #suspect(connection: Connection): void {
    const { libp2p, ping } = this.#components
    const relay = relayOf(connection)?.node
    for (const one of libp2p.getConnections(connection.remotePeer)) {
      if (relayOf(one)?.node !== relay) continue
      this.#stalled.add(one)
      this.#suspected.add(one)
      void ping(one).then((isAlive) => isAlive && this.#stalled.delete(one))
    }
  }

  /** Connects to the peer over another relay, preferably in a different network. Returns whether that succeeded. */
  async #openOther(connection: Connection): Promise<boolean> {
    const { choose, onSwitch } = this.#components
    const peer = connection.remotePeer
    const best = this.best(peer)
    if (best === undefined || this.#stalled.has(best)) {
      const relays = await this.#relaysOf(peer)
      const relay = relayOf(connection)
      if (relay !== undefined) relays.delete(relay.node)
      const [next] = choose(pathsOf(relays), 1, relay === undefined ? [] : [relay])
      const other = next && relays.get(next)
      if (other === undefined || !(await this.#dialOver(peer, other))) return false
    }
    onSwitch(peer)
    return true
  }

  /** Opens another connection to the peer, which must be able to carry work. Returns whether that succeeded. */
  #dialOver(peer: PeerId, relay: Relay): Promise<boolean> {
    const key = `${peer} ${relay.path.node}`
    return getOrInsert(this.#dials, key, () => this.#dial(peer, relay).finally(() => this.#dials.delete(key)))
  }

  async #dial(peer: PeerId, { path, addresses }: Relay): Promise<boolean> {
    const { libp2p, logger } = this.#components
    const details = { peer: peer.toString(), relay: path.node }
    try {
      const connection = await withDialDeadline(this.#components, (options) =>
        libp2p.dial(addresses, { ...options, force: true }),
      )
      if (isSignalingOnly(connection)) {
        await connection.close()
        return false
      }
      this.#placed.add(connection)
      logger.info(details, 'a peer is reached over another relay')
      return true
    } catch (error) {
      logger.debug({ ...details, error: errorText(error) }, 'a peer is not reached over another relay')
      return false
    }
  }

  /** Returns the relays through which the peer is reachable. */
  async #relaysOf(peer: PeerId): Promise<Map<NodeId, Relay>> {
    const known = await this.#components.libp2p.peerStore.get(peer).catch(() => ({ addresses: [] }))
    const relays = new Map<NodeId, Relay>()
    for (const { multiaddr: address } of known.addresses) {
      const text = address.toString()
      const path = toRelayCandidate(address, false)
      if (path === undefined || text.includes('/webrtc')) continue
      const relay = relays.get(path.node) ?? { path, addresses: [] }
      relay.addresses.push(text.endsWith(`/p2p/${peer}`) ? address : multiaddr(`${text}/p2p/${peer}`))
      relays.set(path.node, relay)
    }
    return relays
  }
}

function pathsOf(relays: ReadonlyMap<NodeId, Relay>): RelayCandidate[] {
  return [...relays.values()].map(({ path }) => path)
}

function relayOf(connection: Connection): RelayCandidate | undefined {
  return isDirect(connection) ? undefined : toRelayCandidate(connection.remoteAddr, true)
}
