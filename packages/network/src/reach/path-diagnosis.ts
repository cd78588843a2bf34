import type { Mesh, NodeId, ProtocolLimits, ProtocolName } from '@askee/core'
import type { Connection } from '@libp2p/interface'
import { DIRECT_DIAL_TIMEOUT_MS } from '../defaults.ts'
import type { MeshParts } from '../parts.ts'
import { isDirect } from './addresses.ts'
import { isSignalingOnly } from './limited-relays.ts'
import type { PathTracker } from './path-tracker.ts'
import { RELAY_REASONS, type RelayReason } from './paths.ts'

/** After a failed upgrade, the dialer sends its reason and receives the peer's, each as an index into `RELAY_REASONS`. */
const PATH_PROTOCOL: ProtocolName = '/askee/connection/path/1'
export const PATH_LIMITS: ProtocolLimits = {
  maxRequestBytes: 1,
  maxResponseBytes: 1,
  ratePerSecond: 1,
  burst: 10,
  concurrency: 4,
}
/** If a peer reports nothing, its upgrade is assumed to have failed after this time. */
const REPORT_TIMEOUT_MS = 1.5 * DIRECT_DIAL_TIMEOUT_MS

export interface PathDiagnosisComponents extends MeshParts<'libp2p' | 'clock'>, Pick<Mesh, 'request'> {
  readonly paths: PathTracker
  /** Returns what prevents direct connections on this node's side, or `routers` if nothing does. */
  readonly findObstacle: (isLimitedRelay: boolean) => Promise<RelayReason>
  /** Whether one of the two nodes works for the other. */
  readonly isKnown: (peer: NodeId) => boolean
  /** Whether a relayed connection should become a direct one. */
  readonly needsDirect: (connection: Connection) => boolean
}

/** Finds out why a relayed connection did not become direct. The cause may be on either side, so both exchange theirs. */
export class PathDiagnosis {
  readonly #components: PathDiagnosisComponents
  /** A connection is `tentative` if its failure does not concern the peer yet. */
  readonly #states = new WeakMap<Connection, 'unsupported' | 'tentative' | 'diagnosed'>()
  /** The peers that have reported on their current connections. */
  readonly #reported = new Set<NodeId>()

  constructor(components: PathDiagnosisComponents) {
    this.#components = components
    components.libp2p.addEventListener('peer:disconnect', ({ detail }) =>
      this.#reported.delete(detail.toString() as NodeId),
    )
  }

  /** Answers the peers' reports until the returned function is called. */
  open(dispatcher: Pick<Mesh, 'handle'>): () => void {
    const { paths, findObstacle, isKnown } = this.#components
    return dispatcher.handle(PATH_PROTOCOL, PATH_LIMITS, async ({ from, body }) => {
      const kind = paths.get(from)?.kind
      if (kind === undefined || kind === 'direct') return encodeReason('routers')
      this.#reported.add(from)
      const own = await findObstacle(kind === 'signaling')
      const reason = combine(own, body)
      // A researcher who dials cannot know that this node has consented.
      paths.setReason(from, reason === 'connecting' && isKnown(from) ? own : reason)
      return encodeReason(own)
    })
  }

  unsupported(connection: Connection): void {
    this.#states.set(connection, 'unsupported')
    this.#components.paths.setReason(nodeOf(connection), 'unsupported')
  }

  /** Explains a connection that is left on its relay, unless the other end has tried to upgrade it. */
  notNeeded(connection: Connection): void {
    const { paths } = this.#components
    if (paths.get(nodeOf(connection))?.reason === 'connecting')
      paths.setReason(nodeOf(connection), 'not-needed')
  }

  reset(connection: Connection): void {
    if (this.#states.get(connection) === 'unsupported') return
    this.#states.delete(connection)
    this.#components.paths.setReason(nodeOf(connection), 'connecting')
  }

  failed(connection: Connection): void {
    if (this.#states.get(connection) !== 'unsupported') void this.#diagnose(connection)
  }

  /** Call it periodically. */
  refresh(): void {
    const { libp2p, clock, isKnown, needsDirect } = this.#components
    const overdue = clock.now() - REPORT_TIMEOUT_MS
    for (const connection of libp2p.getConnections()) {
      const state = this.#states.get(connection)
      const isUnreported =
        state === undefined &&
        connection.direction === 'inbound' &&
        connection.timeline.open < overdue &&
        !isDirect(connection) &&
        !this.#reported.has(nodeOf(connection)) &&
        needsDirect(connection)
      if (isUnreported || (state === 'tentative' && isKnown(nodeOf(connection)))) this.failed(connection)
    }
  }

  async #diagnose(connection: Connection): Promise<void> {
    const { paths, findObstacle, isKnown, request } = this.#components
    const node = nodeOf(connection)
    const isDialer = connection.direction === 'outbound'
    // A volunteer who is still reading the terms may not use the project's STUN server, which must not alarm the researcher.
    const isTentative = isDialer && isSignalingOnly(connection) && !isKnown(node)
    this.#states.set(connection, isTentative ? 'tentative' : 'diagnosed')
    const isCurrent = (): boolean => connection.status === 'open' && this.#states.has(connection)
    if (!isCurrent()) return
    const own = await findObstacle(isSignalingOnly(connection))
    const report = encodeReason(isTentative ? 'connecting' : own)
    const response =
      isDialer && isCurrent()
        ? await request(node, PATH_PROTOCOL, report, { maxResponseBytes: 1 }).catch(() => undefined)
        : undefined
    if (isCurrent()) paths.setReason(node, combine(own, response))
  }
}

function nodeOf({ remotePeer }: Connection): NodeId {
  return remotePeer.toString() as NodeId
}

function encodeReason(reason: RelayReason): Uint8Array {
  return Uint8Array.of(RELAY_REASONS.indexOf(reason))
}

function combine(own: RelayReason, remote: Uint8Array | undefined): RelayReason {
  return RELAY_REASONS.find((reason, index) => reason === own || index === remote?.[0]) ?? own
}
