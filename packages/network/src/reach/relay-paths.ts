import { errorText, type Logger, type NodeId, type Timers } from '@askee/core'
import type { Connection, Libp2p, PeerId, Stream } from '@libp2p/interface'
import { type Multiaddr, multiaddr } from '@multiformats/multiaddr'
import { withDeadline } from '../deadline.ts'
import { DIAL_TIMEOUT_MS, RELAY_ANSWER_MS, RELAY_PATIENCE_MS } from '../defaults.ts'
import type { RelayPath } from '../init.ts'
import { type ChooseRelays, isDirect, relayPathIn } from './addresses.ts'

/** Longest wait between two looks at a connection whose peer has not answered yet, in patiences. */
const RAREST = 8

export interface RelayPathsComponents {
  readonly libp2p: Libp2p
  readonly choose: ChooseRelays
  readonly timers: Timers
  readonly logger: Logger
  /** Whether the other end of a connection answers, however long that takes. */
  readonly answers: (connection: Connection) => Promise<boolean>
  /** Requests to the peer go over another connection from now on. */
  readonly onOther: (peer: PeerId) => void
}

interface Relay {
  readonly path: RelayPath
  readonly addresses: Multiaddr[]
}

/** Reaches peers over another relay where one holds back what goes over it, or is not to be used any more. */
export class RelayPaths {
  readonly #components: RelayPathsComponents
  /** How often something moved on a connection: on a slow line a ping may wait behind much else. */
  readonly #moves = new WeakMap<Connection, number>()
  /** Where nothing moved while something should have, until a ping is answered. */
  readonly #silent = new WeakSet<Connection>()
  /** Those that were ever silent: a relay that answers each ping late must not become the first choice again. */
  readonly #suspected = new WeakSet<Connection>()
  /** One search for each connection, however many requests wait. */
  readonly #searches = new WeakMap<Connection, Promise<boolean>>()

  constructor(components: RelayPathsComponents) {
    this.#components = components
  }

  /** The open connection to use: a direct one before one over a relay, and a silent one last. */
  best(peer: PeerId): Connection | undefined {
    const open = this.#components.libp2p.getConnections(peer).filter(({ status }) => status === 'open')
    const usable = open.filter((one) => !this.#silent.has(one))
    return open.find(isDirect) ?? usable.find((one) => !this.#suspected.has(one)) ?? usable[0] ?? open[0]
  }

  /** To be called with every stream of a connection over a relay: what comes or goes on it shows that the relay passes it on. */
  follow(connection: Connection, stream: Stream): void {
    if (isDirect(connection)) return
    const moved = (): void => void this.#moves.set(connection, (this.#moves.get(connection) ?? 0) + 1)
    stream.addEventListener('message', moved)
    stream.addEventListener('drain', moved)
  }

  /**
   * Resolves when there is another connection to a peer that was asked over this one, because nothing moves here.
   * @throws the signal's reason
   */
  async replaced(connection: Connection, signal: AbortSignal): Promise<void> {
    for (let patience = 1; ; patience = Math.min(2 * patience, RAREST)) {
      await this.#components.timers.sleep(patience * RELAY_PATIENCE_MS, signal)
      const search =
        this.#searches.get(connection) ??
        this.#search(connection).finally(() => this.#searches.delete(connection))
      this.#searches.set(connection, search)
      if (await search) return
    }
  }

  /** The stream that is being opened on the connection; undefined when its relay is silent and there is another connection now. */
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

  /** Leaves relays that are not to be used any more where the peer has another one. */
  async reroute(): Promise<void> {
    const { libp2p, choose } = this.#components
    for (const connection of libp2p.getConnections()) {
      const relay = relayOf(connection)
      if (relay === undefined) continue
      const relays = await this.#relaysOf(connection.remotePeer)
      relays.delete(relay.node)
      if (choose([relay, ...pathsOf(relays)], 1)[0] === relay.node) continue
      this.#silent.add(connection)
      if (await this.#openOther(connection)) await connection.close().catch(() => undefined)
    }
  }

  /** Whether there is another connection now, because this one is silent. */
  async #search(connection: Connection): Promise<boolean> {
    const { answers, timers } = this.#components
    const before = this.#moves.get(connection)
    const lives = await Promise.race([answers(connection), timers.sleep(RELAY_ANSWER_MS).then(() => false)])
    if (lives || this.#moves.get(connection) !== before) return false
    this.#suspect(connection)
    return this.#openOther(connection)
  }

  /** Two peers that dialed each other have two connections over one relay. Each counts as silent until it answers. */
  #suspect(connection: Connection): void {
    const { libp2p, answers } = this.#components
    const relay = relayOf(connection)?.node
    for (const one of libp2p.getConnections(connection.remotePeer)) {
      if (relayOf(one)?.node !== relay) continue
      this.#silent.add(one)
      this.#suspected.add(one)
      void answers(one).then((lives) => lives && this.#silent.delete(one))
    }
  }

  /** Over the relay that has the least in common with that of the connection. */
  async #openOther(connection: Connection): Promise<boolean> {
    const { libp2p, choose, timers, logger, onOther } = this.#components
    const peer = connection.remotePeer
    const best = this.best(peer)
    if (best === undefined || this.#silent.has(best)) {
      const relays = await this.#relaysOf(peer)
      const relay = relayOf(connection)
      if (relay !== undefined) relays.delete(relay.node)
      const [next] = choose(pathsOf(relays), 1, relay === undefined ? [] : [relay])
      const addresses = next && relays.get(next)?.addresses
      if (addresses === undefined) return false
      const details = { peer: peer.toString(), relay: next }
      try {
        await withDeadline(timers, DIAL_TIMEOUT_MS, undefined, (signal) =>
          libp2p.dial(addresses, { signal, force: true }),
        )
        logger.info({ ...details, before: relay?.node }, 'a peer is reached over another relay')
      } catch (error) {
        logger.debug({ ...details, error: errorText(error) }, 'a peer is not reached over another relay')
        return false
      }
    }
    onOther(peer)
    return true
  }

  /** Over which a peer is reached. */
  async #relaysOf(peer: PeerId): Promise<Map<NodeId, Relay>> {
    const known = await this.#components.libp2p.peerStore.get(peer).catch(() => ({ addresses: [] }))
    const relays = new Map<NodeId, Relay>()
    for (const { multiaddr: address } of known.addresses) {
      const text = address.toString()
      const path = relayPathIn(address, false)
      if (path === undefined || text.includes('/webrtc')) continue
      const relay = relays.get(path.node) ?? { path, addresses: [] }
      relay.addresses.push(text.endsWith(`/p2p/${peer}`) ? address : multiaddr(`${text}/p2p/${peer}`))
      relays.set(path.node, relay)
    }
    return relays
  }
}

function pathsOf(relays: ReadonlyMap<NodeId, Relay>): RelayPath[] {
  return [...relays.values()].map(({ path }) => path)
}

function relayOf(connection: Connection): RelayPath | undefined {
  return isDirect(connection) ? undefined : relayPathIn(connection.remoteAddr, true)
}
