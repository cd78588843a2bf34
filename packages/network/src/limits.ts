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

export interface TokenBucketOptions {
  readonly perSecond: number
  /** Bucket capacity, which is also the initial number of tokens. */
  readonly burst: number
}

/** Rate-limits peers with one token bucket each. */
export class PeerRateLimiter {
  readonly #size: TokenBucketOptions
  readonly #clock: Clock
  readonly #buckets = new BoundedMap<NodeId, TokenBucketLimiter>(MAX_TRACKED_PEERS)

  constructor(size: TokenBucketOptions, clock: Clock) {
    this.#size = size
    this.#clock = clock
  }

  /** Takes `tokens` and returns true, or takes none and returns false if too few are left. */
  take(peer: NodeId, tokens = 1): boolean {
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

/** Limits the request rate and concurrency of each peer on one protocol. */
export class ProtocolRequestLimiter {
  readonly #limits: ProtocolLimits
  readonly #clock: Clock
  readonly #usages = new Map<NodeId, Usage>()

  constructor(limits: ProtocolLimits, clock: Clock) {
    this.#limits = limits
    this.#clock = clock
  }

  /** Starts counting a request, and returns a function to call when it ends. Returns undefined if the peer is over a limit. */
  enter(peer: NodeId): (() => void) | undefined {
    const usage = this.#usages.get(peer) ?? this.#add(peer)
    if (usage.running >= this.#limits.concurrency || !usage.take()) return undefined
    usage.running++
    return () => {
      usage.running--
    }
  }

  #add(peer: NodeId): Usage {
    if (this.#usages.size >= MAX_TRACKED_PEERS) {
      for (const [old, usage] of this.#usages) {
        if (usage.running > 0) continue
        this.#usages.delete(old)
        break
      }
    }
    const { burst, ratePerSecond: perSecond } = this.#limits
    const usage: Usage = { take: createTokenBucket(this.#clock, { burst, perSecond }), running: 0 }
    this.#usages.set(peer, usage)
    return usage
  }
}
