import {
  type Clock,
  createTokenBucket,
  errorText,
  type Logger,
  type Mesh,
  type Milliseconds,
  type NodeId,
  type Startable,
  sha256,
  type Timers,
} from '@askee/core'
import { exactBytes } from '@askee/core/schemas'

/** Initial delay before retrying a peer that may still be starting. The delay doubles, and retries end after about a minute. */
const INITIAL_RETRY_DELAY: Milliseconds = 1000
const MAX_RETRY_DELAY: Milliseconds = 32_000
/** How many newly connected peers are asked. All peers have much the same documents, so a sample is enough. */
const FETCH_RATE = { burst: 32, perSecond: 0.1 }

/** Length of the ids by which a request lists its sender's documents. Short ids let all of them fit in one request. */
export const SHORT_ID_BYTES = 8
export const shortIdSchema = exactBytes(SHORT_ID_BYTES)

export function shortIdOf(content: string | Uint8Array): Uint8Array {
  return Uint8Array.from(sha256(content).subarray(0, SHORT_ID_BYTES))
}

interface CatchUpComponents {
  readonly mesh: Pick<Mesh, 'peers' | 'onPeer' | 'isConnected'>
  /** Limits how many peers are asked. Without it, each one is asked. */
  readonly clock?: Clock
  readonly timers: Timers
  readonly logger: Logger
}

interface CatchUp extends Startable {
  /** Asks one node now, outside the rate limit, and retries even if it is not connected. The returned promise never rejects. */
  ask(peer: NodeId): Promise<void>
}

/** Calls `fetch` for peers as they connect, to get the gossip that this node has missed. */
export function createCatchUp(
  { mesh, clock, timers, logger }: CatchUpComponents,
  fetch: (peer: NodeId, signal: AbortSignal) => Promise<void>,
): CatchUp {
  const mayFetch = clock && createTokenBucket(clock, FETCH_RATE)
  const stopping = new AbortController()
  const running = new Set<Promise<void>>()
  let unsubscribe = (): void => {}

  async function fetchWithRetry(peer: NodeId, mayDial: boolean): Promise<void> {
    for (let delay = INITIAL_RETRY_DELAY; delay <= MAX_RETRY_DELAY; delay *= 2) {
      try {
        return await fetch(peer, stopping.signal)
      } catch (error) {
        logger.debug({ peer, error: errorText(error) }, 'a peer did not answer a request for missed gossip')
      }
      await timers.sleep(delay, stopping.signal)
      if (!mayDial && !mesh.isConnected(peer)) return
    }
  }

  function ask(peer: NodeId, mayDial: boolean): Promise<void> {
    const done = fetchWithRetry(peer, mayDial)
      .catch(() => undefined)
      .finally(() => running.delete(done))
    running.add(done)
    return done
  }

  function sample(peer: NodeId): void {
    if (mayFetch?.() !== false) void ask(peer, false)
  }

  return {
    ask: (peer) => ask(peer, true),
    async start() {
      unsubscribe = mesh.onPeer((peer, state) => {
        if (state === 'connected') sample(peer)
      })
      for (const peer of mesh.peers()) sample(peer)
    },
    async stop() {
      unsubscribe()
      stopping.abort()
      await Promise.all(running)
    },
  }
}
