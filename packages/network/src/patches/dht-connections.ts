import { AskeeError, type NodeId } from '@askee/core'
import type { PeerId } from '@libp2p/interface'
import { type KadDHT, MessageType, type QueryEvent } from '@libp2p/kad-dht'
import type { ConnectedPeers } from '../connections/connected-peers.ts'
import {
  CROWDED_SPARE_PEERS,
  DHT_CONNECTION_HOLD_MS,
  DHT_PROTOCOL,
  DHT_STEP_TIMEOUT_MS,
  MAX_DHT_DIALS,
} from '../defaults.ts'
import { startDialDeadline } from '../dial-deadline.ts'
import type { MeshParts } from '../parts.ts'
import { readAddresses } from '../reach/stored-addresses.ts'

/** kad-dht internals that are not part of its public interface. */
interface DhtInternals {
  readonly routingTable?: { add(peer: PeerId, options?: unknown): Promise<void> }
  readonly routingTableRefresh?: { refreshTable(): void }
  readonly network?: {
    sendRequest(
      to: PeerId,
      message: { type: MessageType },
      options: { signal?: AbortSignal },
    ): AsyncGenerator<QueryEvent>
  }
}

/**
 * Keeps kad-dht from connecting a node to the whole network.
 * - A peer enters the routing table only while it is connected. kad-dht would dial every peer that a response lists, and up to
 *   1,000 stored peers at start-up.
 * - The table is not refreshed by up to 16 concurrent lookups every five minutes. The hourly lookup of this node's id remains.
 * - Lookups dial a few peers at a time. On a crowded node, they also wait for the trimmer to close those connections.
 * - Peers behind a relay are queried only over a direct connection. libp2p would open a circuit for each message, and then refuse to use it.
 * - A crowded node asks no peer for a record that has dialed in from behind a router. Owners cannot store their records there, and a
 *   requester looks up several for each volunteer.
 * @throws AskeeError `mesh/internal` if kad-dht's internals have changed
 */
export function limitDhtConnections(
  dht: KadDHT,
  peers: ConnectedPeers,
  { libp2p, clock, timers }: MeshParts<'libp2p' | 'clock' | 'timers'>,
): void {
  const { routingTable, routingTableRefresh, network } = dht as unknown as DhtInternals
  if (routingTable === undefined || routingTableRefresh === undefined || network === undefined) {
    throw new AskeeError('mesh/internal', 'expected the routing table of kad-dht, received another version')
  }
  const isConnected = (peer: PeerId): boolean =>
    libp2p.getConnections(peer).some(({ limits }) => limits === undefined)
  const add = routingTable.add.bind(routingTable)
  routingTable.add = async (peer, options) => (isConnected(peer) ? add(peer, options) : undefined)
  routingTableRefresh.refreshTable = () => {}

  let freeSlots = MAX_DHT_DIALS
  const waiting: (() => void)[] = []
  const release = (): void => {
    const next = waiting.shift()
    if (next === undefined) freeSlots++
    else next()
  }
  /** The slots that wait for a connection to close, oldest first. Each function frees its slot. */
  const held = new Set<() => void>()
  const hold = (): void => {
    const free = (): void => {
      cancel()
      held.delete(free)
      release()
    }
    const cancel = timers.after(DHT_CONNECTION_HOLD_MS, free)
    held.add(free)
  }
  libp2p.addEventListener('peer:disconnect', () => held.values().next().value?.())
  const sendRequest = network.sendRequest.bind(network)
  const send: typeof sendRequest = async function* (to, message, options) {
    const end = peers.beginRequest(to.toString() as NodeId, DHT_PROTOCOL)
    const deadline = startDialDeadline({ clock, timers }, DHT_STEP_TIMEOUT_MS, options)
    try {
      yield* sendRequest(to, message, { ...options, ...deadline.options })
    } finally {
      deadline.clear()
      end()
    }
  }
  network.sendRequest = async function* (to, message, options) {
    const peer = peers.get(to.toString() as NodeId)
    const isLeaf = peer?.isUndialable === true && peer.direction === 'inbound'
    if (isLeaf && message.type === MessageType.GET_VALUE && peers.size > CROWDED_SPARE_PEERS) return
    if (isConnected(to)) return yield* send(to, message, options)
    if (libp2p.getConnections(to).length > 0) return
    const { direct, relayed } = await readAddresses(libp2p, to)
    if (direct.length === 0 && relayed.length > 0) return
    if (freeSlots > 0) freeSlots--
    else await new Promise<void>((resolve) => waiting.push(resolve))
    try {
      if (!options.signal?.aborted) yield* send(to, message, options)
    } finally {
      if (isConnected(to) && peers.size > CROWDED_SPARE_PEERS) hold()
      else release()
    }
  }
}
