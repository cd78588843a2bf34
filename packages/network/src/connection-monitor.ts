import { AskeeError, errorText, type Milliseconds } from '@askee/core'
import type { AbortOptions, Connection, Libp2p } from '@libp2p/interface'
import { CONNECTION_PING_INTERVAL_MS, CONNECTION_PING_TIMEOUT_MS } from './defaults.ts'
import type { MeshParts } from './parts.ts'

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
  ping?(options: AbortOptions): Promise<number>
}

/**
 * Periodically pings all connections to detect dead ones and measure latency. libp2p's own monitor opens a stream per
 * ping, which would dominate the CPU use of an idle node.
 * @returns a function that stops the monitor
 */
export function monitorConnections(
  parts: MeshParts<'timers' | 'logger'> & { libp2p: Pick<Libp2p, 'getConnections'> },
): () => void {
  const { libp2p, timers } = parts
  let cancelBatch = (): void => {}
  const probe = (connections: Connection[], pause: number, timeout: number): void => {
    for (const connection of connections.splice(0, PINGS_PER_BATCH))
      void probeConnection(connection, parts, timeout)
    if (connections.length > 0) cancelBatch = timers.after(pause, () => probe(connections, pause, timeout))
  }
  let roundsToSkip = 0
  const cancel = timers.every(CONNECTION_PING_INTERVAL_MS, () => {
    if (roundsToSkip-- > 0) return
    const connections = libp2p.getConnections()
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

/** Pings a connection and returns whether it responded. An unresponsive connection is aborted. */
export async function probeConnection(
  connection: Connection,
  { timers, logger }: MeshParts<'timers' | 'logger'>,
  timeout: Milliseconds = CONNECTION_PING_TIMEOUT_MS,
): Promise<boolean> {
  const deadline = new AbortController()
  const expire = (): void => deadline.abort(new AskeeError('mesh/timeout', `no answer within ${timeout} ms`))
  // Two steps, because after a stall of this process timers run before the waiting answer is read.
  let cancel = timers.after(timeout / 2, () => {
    cancel = timers.after(timeout / 2, expire)
  })
  try {
    await ping(connection, deadline.signal)
    return true
  } catch (error) {
    const details = { peer: connection.remotePeer.toString(), error: errorText(error) }
    logger.debug(details, 'a connection does not answer')
    connection.abort(error as Error)
    return false
  } finally {
    cancel()
  }
}

async function ping(connection: Connection, signal: AbortSignal): Promise<void> {
  const { muxer } = connection as { muxer?: Muxer }
  if (muxer?.ping !== undefined) connection.rtt = await muxer.ping({ signal })
  // WebRTC has no muxer ping. Negotiating a stream proves that the peer is alive.
  else await (await connection.newStream(PING_PROTOCOL, { signal, runOnLimitedConnection: true })).close()
}
