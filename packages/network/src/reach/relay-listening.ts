import { errorText, type Logger, type NodeId } from '@askee/core'
import type { Connection, Libp2p, Listener } from '@libp2p/interface'
import { peerIdFromString } from '@libp2p/peer-id'
import { type Multiaddr, multiaddr } from '@multiformats/multiaddr'
import { RELAYS_LISTENED_AT } from '../defaults.ts'
import { mayBePrivate } from '../special-addresses.ts'
import { type ChooseRelays, isDirect, isRelayed, networkOf, relayIn } from './addresses.ts'

/** Spoken by relays (circuit relay v2). */
const HOP_PROTOCOL = '/libp2p/circuit/relay/0.2.0/hop'

export interface RelayListeningComponents {
  readonly libp2p: Libp2p
  readonly listen: (address: Multiaddr) => Promise<void>
  readonly listeners: () => readonly Listener[]
  readonly choose: ChooseRelays
  readonly logger: Logger
}

/**
 * Lets others reach this node over the best relays that it is connected to. libp2p renews a reservation only while the connection
 * lasts (js-libp2p#3601), so after a relay or the line was gone this listens at it anew.
 */
export class RelayListening {
  readonly #components: RelayListeningComponents
  /** By relay: a listener that lost its reservation listens again; a new one each time would pile up. */
  readonly #listeners = new Map<string, Listener>()
  #looking: Promise<void> | undefined
  #isAskedAgain = false

  constructor(components: RelayListeningComponents) {
    this.#components = components
  }

  /** Called when a peer is connected and known, when the choice may have changed, and now and then. */
  look(): Promise<void> {
    this.#isAskedAgain = true
    this.#looking ??= this.#lookUntilSettled().finally(() => {
      this.#looking = undefined
    })
    return this.#looking
  }

  async #lookUntilSettled(): Promise<void> {
    while (this.#isAskedAgain) {
      this.#isAskedAgain = false
      await this.#look()
    }
  }

  async #look(): Promise<void> {
    if (this.#isPublic()) return
    const { choose, logger } = this.#components
    const relays = await this.#relays()
    for (;;) {
      const known = [...relays].map(([node, { remoteAddr, rtt }]) => ({
        node,
        latency: rtt ?? null,
        network: networkOf(remoteAddr),
        isUsed: this.#listensAt(node),
      }))
      const chosen = choose(known, RELAYS_LISTENED_AT)
      const next = chosen.find((node) => !this.#listensAt(node))
      if (next === undefined) {
        for (const { node, isUsed } of known) if (isUsed && !chosen.includes(node)) await this.#leave(node)
        return
      }
      await this.#listenAt(next).catch((error: unknown) =>
        logger.debug({ relay: next, error: errorText(error) }, 'a relay does not accept this node'),
      )
      // Once a look: the next best takes its place.
      if (!this.#listensAt(next)) relays.delete(next)
    }
  }

  /** Relays that this node is connected to. */
  async #relays(): Promise<Map<NodeId, Connection>> {
    const relays = new Map<NodeId, Connection>()
    for (const connection of this.#components.libp2p.getConnections()) {
      const relay = connection.remotePeer.toString() as NodeId
      if (isDirect(connection) && (this.#listensAt(relay) || (await this.#relaysOthers(connection))))
        relays.set(relay, connection)
    }
    return relays
  }

  /** A reservation ends with its connection. */
  async #leave(relay: NodeId): Promise<void> {
    const { libp2p, logger } = this.#components
    logger.debug({ relay }, 'leaving a relay for a better one')
    await libp2p.hangUp(peerIdFromString(relay)).catch(() => undefined)
  }

  /** Whether others reach this node without a relay. */
  #isPublic(): boolean {
    const addresses = this.#components.libp2p.getMultiaddrs()
    return addresses.some((address) => !isRelayed(address) && !mayBePrivate(address))
  }

  #listensAt(relay: string): boolean {
    return this.#components.libp2p.getMultiaddrs().some((address) => relayIn(address) === relay)
  }

  async #relaysOthers({ remotePeer }: Connection): Promise<boolean> {
    const peer = await this.#components.libp2p.peerStore.get(remotePeer).catch(() => undefined)
    return peer?.protocols.includes(HOP_PROTOCOL) ?? false
  }

  async #listenAt(relay: string): Promise<void> {
    const { listen, listeners } = this.#components
    // Without the address: it is connected, and who has dialled this node may have none that can be listened at.
    const at = multiaddr(`/p2p/${relay}/p2p-circuit`)
    const held = this.#listeners.get(relay)
    if (held !== undefined) return held.listen(at)
    const before = new Set(listeners())
    await listen(at)
    const added = listeners().find((listener) => !before.has(listener))
    if (added !== undefined) this.#listeners.set(relay, added)
  }
}
