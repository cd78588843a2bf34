import { AskeeError, type Milliseconds, type Timers } from '@askee/core'
import type { Connection, Libp2p } from '@libp2p/interface'
import { withDeadline } from './deadline.ts'
import {
  CONNECTION_PING_INTERVAL_MS,
  CONNECTION_PING_TIMEOUT_MS,
  RARE_PING_ROUNDS,
  SUPERSEDED_PING_TIMEOUT_MS,
} from './defaults.ts'
import type { MeshParts } from './parts.ts'
import { observeTraffic } from './patches/connection-traffic.ts'
import { isDirect, isWebRTC } from './reach/addresses.ts'

const PING_PROTOCOL = '/ipfs/ping/1.0.0'
/** Pings are sent in batches that are spread over the interval, so that thousands of them do not block the event loop. */
const PINGS_PER_BATCH = 100
/**
 * The interval and the timeout grow with each batch up to this factor. If congestion made a crowd reconnect, that would add to
 * the congestion. The peers' own pings keep the connections open.
 */
const MAX_SLOWDOWN = 3

/** A stream multiplexer that may offer yamux's cheap `ping` method, which libp2p's own interface does not declare. */
interface Muxer {
  ping?(): Promise<number>
}

type MonitorParts = MeshParts<'timers' | 'logger'> & { readonly libp2p: Pick<Libp2p, 'getConnections'> }

/** The unanswered ping of each connection. Probes share it, because libp2p allows only one ping stream. */
const pendingPings = new WeakMap<Connection, Promise<void>>()

/**
 * Periodically pings all connections to detect dead ones and measure latency. libp2p's own monitor opens a stream per
 * ping, which would dominate the CPU use of an idle node.
 *
 * Two kinds are pinged rarely: connections on which nothing depends, and WebRTC, which detects a cut line by itself and needs a new data
 * channel for each ping.
 * @returns a function that stops the monitor
 */
export function monitorConnections(
  parts: MonitorParts,
  isSpare: (connection: Connection) => boolean = () => false,
): () => void {
  const { libp2p, timers } = parts
  let cancelBatch = (): void => {}
  const probe = (connections: Connection[], pause: number, timeout: number): void => {
    for (const connection of connections.splice(0, PINGS_PER_BATCH))
      void probeConnection(connection, parts, timeout)
    if (connections.length > 0) cancelBatch = timers.after(pause, () => probe(connections, pause, timeout))
  }
  let roundsToSkip = 0
  let round = 0
  const cancel = timers.every(CONNECTION_PING_INTERVAL_MS, () => {
    if (roundsToSkip-- > 0) return
    const isRareRound = ++round % RARE_PING_ROUNDS === 0
    const connections = libp2p
      .getConnections()
      .filter((one) => isRareRound || !(isWebRTC(one.remoteAddr) || isSpare(one)))
    const batches = Math.ceil(connections.length / PINGS_PER_BATCH)
    const slowdown = Math.min(batches, MAX_SLOWDOWN)
    roundsToSkip = slowdown - 1
    // A ping may take until the next one. Otherwise a short stall of a requester would make its whole crowd reconnect.
    const interval = slowdown * CONNECTION_PING_INTERVAL_MS
    probe(connections, interval / batches, interval)
  })
  return () => {
    cancel()
    cancelBatch()
  }
}

/** Probes the other direct connections of a peer that has dialled again. Requests would otherwise keep using a dead one. */
export function probeSuperseded(opened: Connection, parts: MonitorParts): void {
  if (opened.direction !== 'inbound') return
  for (const other of parts.libp2p.getConnections(opened.remotePeer)) {
    if (other !== opened && isDirect(other)) void probeConnection(other, parts, SUPERSEDED_PING_TIMEOUT_MS)
  }
}

/**
 * Pings a connection, and returns whether it is alive. Any traffic counts, because the ping can queue behind bulk data.
 * A silent connection is aborted.
 */
export async function probeConnection(
  connection: Connection,
  { timers, logger }: MeshParts<'timers' | 'logger'>,
  timeout: Milliseconds = CONNECTION_PING_TIMEOUT_MS,
): Promise<boolean> {
  const answered = Promise.withResolvers<boolean>()
  const giveUp = (): void => answered.resolve(false)
  // Two steps, because after a stall of this process timers run before the waiting answer is read.
  let cancel = timers.after(timeout / 2, () => {
    cancel = timers.after(timeout / 2, giveUp)
  })
  const endObservation = observeTraffic(connection)
  const pending =
    pendingPings.get(connection) ?? ping(connection, timers).finally(() => pendingPings.delete(connection))
  pendingPings.set(connection, pending)
  // A ping can also fail on a live connection, if the peer stops waiting for its stream.
  pending.then(
    () => answered.resolve(true),
    () => connection.status === 'open' || giveUp(),
  )
  const isAnswered = await answered.promise
  cancel()
  const hasTraffic = endObservation()
  if (isAnswered || (hasTraffic && connection.status === 'open')) return true
  logger.debug({ peer: connection.remotePeer.toString(), timeout }, 'a connection does not answer')
  connection.abort(new AskeeError('mesh/timeout', `no answer within ${timeout} ms`))
  return false
}

async function ping(connection: Connection, timers: Timers): Promise<void> {
  const { muxer } = connection as { muxer?: Muxer }
  // A ping is never cancelled, because yamux closes the connection when the answer to a cancelled ping arrives.
  if (muxer?.ping !== undefined) {
    // The minimum excludes queueing, which would make a node leave the relay that carries its transfer.
    connection.rtt = Math.min(await muxer.ping(), connection.rtt ?? Number.POSITIVE_INFINITY)
  } else {
    // WebRTC has no muxer ping. Negotiating a stream proves that the peer is alive.
    const stream = await withDeadline(
      timers,
      MAX_SLOWDOWN * CONNECTION_PING_INTERVAL_MS,
      undefined,
      (signal) => connection.newStream(PING_PROTOCOL, { signal, runOnLimitedConnection: true }),
    )
    await stream.close()
  }
}
