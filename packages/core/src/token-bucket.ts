import type { Clock } from './ports/clock.ts'

/** Takes `count` tokens (default 1) and returns true, or takes none and returns false if too few are left. */
export type TokenBucketLimiter = (count?: number) => boolean

/** Creates a token bucket rate limiter that starts full, with `burst` tokens. */
export function createTokenBucket(
  clock: Clock,
  { burst, perSecond }: { readonly burst: number; readonly perSecond: number },
): TokenBucketLimiter {
  let tokens = burst
  let at = clock.monotonic()
  return (count = 1) => {
    const now = clock.monotonic()
    tokens = Math.min(burst, tokens + ((now - at) / 1000) * perSecond)
    at = now
    if (tokens < count) return false
    tokens -= count
    return true
  }
}
