import type { Clock, NodeId, ProtocolLimits } from '@askee/core'

/** Maximum peers tracked per limiter. An evicted peer starts again with a full bucket. */
const MAX_TRACKED_PEERS = 4096

export interface BucketSize {
  /** Refill rate, in tokens per second. */
  readonly perSecond: number
  /** Bucket capacity, which is also the initial number of tokens. */
  readonly burst: number
}

/** A token bucket for every peer. */
export class TokenBuckets {
  readonly #size: BucketSize
  readonly #clock: Clock
  readonly #buckets = new Map<NodeId, { tokens: number; at: number }>()

  constructor(size: BucketSize, clock: Clock) {
    this.#size = size
    this.#clock = clock
  }

  /** Takes `tokens` and returns true, or takes none and returns false if too few are left. */
  take(peer: NodeId, tokens = 1): boolean {
    const now = this.#clock.monotonic()
    const { perSecond, burst } = this.#size
    const bucket = this.#buckets.get(peer) ?? { tokens: burst, at: now }
    bucket.tokens = Math.min(burst, bucket.tokens + ((now - bucket.at) / 1000) * perSecond)
    bucket.at = now
    // Evict the least recently used bucket, which has had the most time to refill.
    this.#buckets.delete(peer)
    this.#buckets.set(peer, bucket)
    if (this.#buckets.size > MAX_TRACKED_PEERS) {
      this.#buckets.delete(this.#buckets.keys().next().value as NodeId)
    }
    if (bucket.tokens < tokens) return false
    bucket.tokens -= tokens
    return true
  }
}

interface Usage {
  tokens: number
  at: number
  running: number
}

/** Limits the request rate and concurrency of each peer on one protocol. */
export class ProtocolLimiter {
  readonly #limits: ProtocolLimits
  readonly #clock: Clock
  readonly #usages = new Map<NodeId, Usage>()

  constructor(limits: ProtocolLimits, clock: Clock) {
    this.#limits = limits
    this.#clock = clock
  }

  /** Admits a request and returns a function that releases its slot. Returns undefined if the peer is over a limit. */
  enter(peer: NodeId): (() => void) | undefined {
    const now = this.#clock.monotonic()
    const usage = this.#usages.get(peer) ?? this.#add(peer, now)
    const { burst, ratePerSecond, concurrency } = this.#limits
    usage.tokens = Math.min(burst, usage.tokens + ((now - usage.at) / 1000) * ratePerSecond)
    usage.at = now
    if (usage.tokens < 1 || usage.running >= concurrency) return undefined
    usage.tokens--
    usage.running++
    return () => {
      usage.running--
    }
  }

  #add(peer: NodeId, now: number): Usage {
    if (this.#usages.size >= MAX_TRACKED_PEERS) {
      for (const [old, usage] of this.#usages) {
        if (usage.running > 0) continue
        this.#usages.delete(old)
        break
      }
    }
    const usage: Usage = { tokens: this.#limits.burst, at: now, running: 0 }
    this.#usages.set(peer, usage)
    return usage
  }
}
