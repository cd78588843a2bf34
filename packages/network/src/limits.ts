import {
  BoundedMap,
  type Clock,
  createTokenBucket,
  type NodeId,
  type ProtocolLimits,
  type TokenBucketLimiter,
} from '@askee/core'

/** Maximum peers tracked per limiter. An evicted peer starts again with a full bucket. */
const MAX_TRACKED_PEERS = 4096

type TokenBucketOptions = Parameters<typeof createTokenBucket>[1]

/** Rate-limits peers with one token bucket each. */
export class PeerRateLimiter {
  readonly #size: TokenBucketOptions
  readonly #clock: Clock
  readonly #buckets = new BoundedMap<string, TokenBucketLimiter>(MAX_TRACKED_PEERS)

  constructor(size: TokenBucketOptions, clock: Clock) {
    this.#size = size
    this.#clock = clock
  }

  /** Takes `tokens` and returns true, or takes none and returns false if too few are left. */
  take(peer: string, tokens = 1): boolean {
    const take = this.#buckets.get(peer) ?? createTokenBucket(this.#clock, this.#size)
    // The least recently used bucket is evicted, which has had the most time to refill.
    this.#buckets.set(peer, take)
    return take(tokens)
  }
}

interface Usage {
  readonly take: TokenBucketLimiter
  running: number
}

/**
 * Limits the request rate and concurrency of each peer on one protocol. The returned function starts counting a request, and
 * returns a function to call when the request ends, or undefined if the peer is over a limit.
 */
export function createRequestLimiter(
  { concurrency, burst, ratePerSecond: perSecond }: ProtocolLimits,
  clock: Clock,
): (peer: NodeId) => (() => void) | undefined {
  // Not a `BoundedMap`: evicting a peer with running requests would reset its count.
  const usages = new Map<NodeId, Usage>()
  const add = (peer: NodeId): Usage => {
    const idle = usages.size >= MAX_TRACKED_PEERS && usages.entries().find(([, one]) => one.running === 0)
    if (idle) usages.delete(idle[0])
    const usage = { take: createTokenBucket(clock, { burst, perSecond }), running: 0 }
    usages.set(peer, usage)
    return usage
  }
  return (peer) => {
    const usage = usages.get(peer) ?? add(peer)
    if (usage.running >= concurrency || !usage.take()) return undefined
    usage.running++
    return () => void usage.running--
  }
}
