import { AskeeError, BoundedMap, getOrInsert, type NodeId } from '@askee/core'
import { MINUTE } from '@askee/core/units'
import type { Connection, PeerId } from '@libp2p/interface'
import type { MeshParts } from '../parts.ts'
import { getRelayPeerId, isDirect, isLocalConnection } from './addresses.ts'
import { isSignalingOnly } from './limited-relays.ts'
import { explainPath, type PeerPath, type RelayReason } from './paths.ts'

/** How long a failed signaling path is reported after its circuit has ended, which happens every two minutes. */
const RETENTION_MS = 2 * MINUTE
const MAX_RETAINED_PATHS = 256

export interface PathTrackerComponents extends MeshParts<'libp2p' | 'clock'> {
  /** Returns the connection that requests to the peer use. */
  readonly best: (peer: PeerId) => Connection | undefined
  /** Called when a peer gets its first connection that may carry work, or loses its last. */
  readonly onPeer: (peer: NodeId, state: 'connected' | 'disconnected') => void
  /** Called when a connected peer's oldest connection has ended. */
  readonly onConnectionReplaced: (peer: NodeId) => void
}

interface Entry {
  readonly id: PeerId
  isConnected: boolean
  reason: RelayReason
  /** Resolved at the entry's next change. */
  change?: PromiseWithResolvers<void> | undefined
}

/** Tracks how each peer is reached. A peer behind a limited relay counts as connected only once it has another path. */
export class PathTracker {
  readonly #components: PathTrackerComponents
  readonly #entries = new Map<NodeId, Entry>()
  readonly #retained = new BoundedMap<NodeId, { path: PeerPath & { reason: RelayReason }; until: number }>(
    MAX_RETAINED_PATHS,
  )

  constructor(components: PathTrackerComponents) {
    this.#components = components
    for (const type of ['connection:open', 'connection:close'] as const)
      components.libp2p.addEventListener(type, ({ detail }) => this.#update(detail))
  }

  list(): PeerPath[] {
    return [...this.#entries.keys(), ...this.#retained.keys()].flatMap((node) => this.get(node) ?? [])
  }

  get(node: NodeId): PeerPath | undefined {
    const entry = this.#entries.get(node)
    if (entry === undefined) return this.#retainedPath(node)
    const connection = this.#components.best(entry.id)
    if (connection === undefined) return undefined
    if (!isDirect(connection)) return relayedPath(connection, entry.reason)
    if (`${connection.remoteAddr}`.includes('/webrtc'))
      return { node, kind: 'direct', reason: 'hole-punched' }
    return {
      node,
      kind: 'direct',
      reason: isLocalConnection(connection) ? 'local-network' : 'public-address',
    }
  }

  isConnected(node: NodeId): boolean {
    return this.#entries.get(node)?.isConnected === true
  }

  setReason(node: NodeId, reason: RelayReason): void {
    const entry = this.#entries.get(node)
    if (entry === undefined) return
    entry.reason = reason
    notify(entry)
  }

  /**
   * Waits while a direct connection to a peer behind a limited relay is being tried.
   * @throws AskeeError `mesh/unreachable` if none results
   */
  async untilConnected(node: NodeId): Promise<void> {
    for (;;) {
      const entry = this.#entries.get(node)
      if (entry?.isConnected) return
      if (entry?.reason !== 'connecting') throw limitedRelayError(node, this.get(node))
      entry.change ??= Promise.withResolvers()
      await entry.change.promise
    }
  }

  #retainedPath(node: NodeId): (PeerPath & { reason: RelayReason }) | undefined {
    const retained = this.#retained.get(node)
    return retained !== undefined && this.#components.clock.monotonic() < retained.until
      ? retained.path
      : undefined
  }

  #update(connection: Connection): void {
    const { libp2p, clock, onPeer, onConnectionReplaced } = this.#components
    const id = connection.remotePeer
    const node = id.toString() as NodeId
    const entry = getOrInsert(
      this.#entries,
      node,
      (): Entry => ({
        id,
        isConnected: false,
        reason: this.#retainedPath(node)?.reason ?? 'connecting',
      }),
    )
    this.#retained.delete(node)
    const isLimited = isSignalingOnly(connection)
    if (isDirect(connection)) entry.reason = 'connecting'
    const connections = libp2p.getConnections(id)
    if (connections.length === 0) {
      this.#entries.delete(node)
      if (isLimited && entry.reason !== 'connecting')
        this.#retained.set(node, {
          path: relayedPath(connection, entry.reason),
          until: clock.monotonic() + RETENTION_MS,
        })
    }
    notify(entry)
    const isConnected = !connections.every(isSignalingOnly)
    const isReplaced = connections.every(
      (other) => other !== connection && other.timeline.open >= connection.timeline.open,
    )
    if (isConnected && entry.isConnected && isReplaced) onConnectionReplaced(node)
    if (isConnected === entry.isConnected) return
    entry.isConnected = isConnected
    onPeer(node, isConnected ? 'connected' : 'disconnected')
  }
}

function notify(entry: Entry): void {
  entry.change?.resolve()
  entry.change = undefined
}

function relayedPath(connection: Connection, reason: RelayReason): PeerPath & { reason: RelayReason } {
  return {
    node: connection.remotePeer.toString() as NodeId,
    kind: isSignalingOnly(connection) ? 'signaling' : 'relayed',
    relay: getRelayPeerId(connection.remoteAddr) as NodeId,
    reason,
  }
}

export function limitedRelayError(node: NodeId, path?: PeerPath): AskeeError {
  const { text = 'not connected', remedy } = path === undefined ? {} : explainPath(path)
  const message = `${node} is ${text}${remedy === undefined ? '' : `. ${remedy}`}`
  return new AskeeError('mesh/unreachable', message, { cause: 'limited-relay' })
}
