import { errorText } from '@askee/core'
import type { Connection, PeerId } from '@libp2p/interface'
import { multiaddr } from '@multiformats/multiaddr'
import { withDeadline } from '../deadline.ts'
import { DIRECT_DIAL_TIMEOUT_MS } from '../defaults.ts'
import type { MeshParts } from '../parts.ts'
import { mayBePrivate } from '../special-addresses.ts'
import { CIRCUIT_SUFFIX_PATTERN, isDirect } from './addresses.ts'
import { isSignalingOnly } from './limited-relays.ts'
import type { PathDiagnosis } from './path-diagnosis.ts'
import { readAddresses } from './stored-addresses.ts'

/** The protocol over which two peers negotiate a WebRTC connection. */
const SIGNALING_PROTOCOL = '/webrtc-signaling/0.0.1'
/** Time after which both peers are assumed to have moved their requests to a newly opened direct connection. */
const SETTLED_MS = 10_000
/** Initial delay before retrying a direct connection. It doubles on each retry. */
const RETRY_MS = 30_000

interface Upgrade {
  /** When to try next, on the monotonic clock. It is infinite during an attempt. */
  after: number
  backoff: number
  readonly cancel: AbortController
}

export interface DirectConnectionUpgraderComponents
  extends MeshParts<'libp2p' | 'clock' | 'timers' | 'logger'> {
  readonly diagnosis: PathDiagnosis
  /** Whether this node has the WebRTC transport. */
  readonly hasWebRTC: boolean
  /** Called when requests to the peer should move to the direct connection. */
  readonly onDirect: (peer: PeerId) => void
  /** Whether a relayed connection should become a direct one. It is asked again at each `refresh`. */
  readonly needsDirect: (connection: Connection) => boolean
  /** Whether requests still run over a connection. */
  readonly isUsed: (connection: Connection) => boolean
}

/**
 * Upgrades each outbound relayed connection that needs it to a direct one, and closes the relayed connection once it is idle. If NAT
 * traversal fails, the relay stays in use.
 */
export class DirectConnectionUpgrader {
  readonly #components: DirectConnectionUpgraderComponents

  readonly #upgrades = new WeakMap<Connection, Upgrade>()

  constructor(components: DirectConnectionUpgraderComponents) {
    this.#components = components
  }

  /** Starts the upgrade to a direct connection, if possible, once libp2p's identify exchange has completed. */
  async identified(connection: Connection, protocols: readonly string[]): Promise<void> {
    const { libp2p, onDirect, diagnosis, hasWebRTC, needsDirect } = this.#components
    const peer = connection.remotePeer
    const others = libp2p.getConnections(peer).filter((other) => other !== connection)
    if (isDirect(connection)) {
      if (!others.every(isDirect)) onDirect(peer)
      return
    }
    const isPeerCapable = protocols.includes(SIGNALING_PROTOCOL)
    if (!hasWebRTC || !isPeerCapable) diagnosis.unsupported(connection)
    else if (!needsDirect(connection)) diagnosis.notNeeded(connection)
    if (connection.direction !== 'outbound' || !isPeerCapable) return
    // A peer is identified again when its addresses change, which is a reason to retry.
    if (this.#upgrades.get(connection)?.after !== Number.POSITIVE_INFINITY) await this.#begin(connection)
  }

  /** Restarts all upgrades. Call it when the node has a new STUN server. */
  restart(): void {
    const { libp2p, diagnosis, needsDirect } = this.#components
    for (const connection of libp2p.getConnections()) {
      if (!this.#upgrades.has(connection) || !needsDirect(connection)) continue
      diagnosis.reset(connection)
      void this.#begin(connection)
    }
  }

  /**
   * Retries failed upgrades, because load or packet loss may have caused the failure. Also closes the relayed connections that a
   * direct connection has replaced. Call it periodically.
   */
  refresh(): void {
    for (const connection of this.#components.libp2p.getConnections()) void this.#try(connection)
    this.#closeRedundant()
  }

  #begin(connection: Connection): Promise<void> {
    this.#upgrades.get(connection)?.cancel.abort()
    this.#upgrades.set(connection, { after: 0, backoff: RETRY_MS, cancel: new AbortController() })
    return this.#try(connection)
  }

  async #try(connection: Connection): Promise<void> {
    const { libp2p, clock, logger, diagnosis, needsDirect } = this.#components
    const peer = connection.remotePeer
    const upgrade = this.#upgrades.get(connection)
    const now = clock.monotonic()
    if (upgrade === undefined || now < upgrade.after || !needsDirect(connection)) return
    if (libp2p.getConnections(peer).some(isOpenDirect)) return
    upgrade.after = Number.POSITIVE_INFINITY
    const { signal } = upgrade.cancel
    try {
      const dial = (): Promise<void> => this.#dialWebRTC(connection, signal)
      // Behind a limited relay all work waits, so one stalled handshake is not yet a failure.
      const isUrgent = isSignalingOnly(connection) && upgrade.backoff === RETRY_MS
      if (!(await this.#dialPublicAddresses(peer)))
        await dial().catch((error: unknown) =>
          isUrgent && connection.status === 'open' ? dial() : Promise.reject(error),
        )
    } catch (error) {
      const details = { peer: peer.toString(), error: errorText(error) }
      logger.debug(details, 'no direct connection; staying on the relay')
      if (!signal.aborted) diagnosis.failed(connection)
    }
    upgrade.after = now + upgrade.backoff
    upgrade.backoff *= 2
  }

  async #dialWebRTC({ remoteAddr, remotePeer }: Connection, cancelled: AbortSignal): Promise<void> {
    const { libp2p, timers, logger } = this.#components
    const relay = remoteAddr.toString().replace(CIRCUIT_SUFFIX_PATTERN, '')
    const address = multiaddr(`${relay}/p2p-circuit/webrtc/p2p/${remotePeer}`)
    // Without `force`, libp2p would return the result of a concurrent dial through the relay.
    await withDeadline(timers, DIRECT_DIAL_TIMEOUT_MS, cancelled, (signal) =>
      libp2p.dial(address, { signal, force: true }),
    )
    logger.info({ peer: remotePeer.toString() }, 'connected directly')
  }

  /** Tries the peer's own public addresses, which a QR code omits in favor of the relay. Returns whether one was reached. */
  async #dialPublicAddresses(peer: PeerId): Promise<boolean> {
    const { libp2p, timers } = this.#components
    try {
      const addresses = (await readAddresses(libp2p, peer)).direct.filter((address) => !mayBePrivate(address))
      if (addresses.length === 0) return false
      const dial = (signal: AbortSignal): Promise<Connection> => libp2p.dial(addresses, { signal })
      return isDirect(await withDeadline(timers, DIRECT_DIAL_TIMEOUT_MS, undefined, dial))
    } catch {
      return false
    }
  }

  #closeRedundant(): void {
    const { libp2p, clock, isUsed } = this.#components
    const connections = libp2p.getConnections()
    // Ignore new direct connections, which the other end may not have registered yet.
    const settled = clock.now() - SETTLED_MS
    const direct = new Set(
      connections
        .filter((connection) => isOpenDirect(connection) && connection.timeline.open < settled)
        .map(({ remotePeer }) => remotePeer.toString()),
    )
    for (const connection of connections) {
      if (isOpenDirect(connection) || !direct.has(connection.remotePeer.toString()) || isUsed(connection))
        continue
      void connection.close().catch((error: unknown) => connection.abort(error as Error))
    }
  }
}

function isOpenDirect(connection: Connection): boolean {
  return connection.status === 'open' && isDirect(connection)
}
