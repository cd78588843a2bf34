/**
 * Counts the primes p with lo ≤ p < hi.
 * Input: u64 lo, u64 hi. Output: the count in decimal digits.
 */
import { DONE, MORE, Reader, require, writeText } from './kit'
import { MAX_RANGE_END, SEGMENT_LENGTH, Sieve } from './lib/sieve'

/** Enough sieve segments to keep one call of `step` busy for a few milliseconds. */
const SEGMENTS_PER_STEP = 64

let sieve: Sieve | null = null
let hi: u64 = 0
let count: u64 = 0

export function step(): i32 {
  if (!sieve) start()
  const primes = sieve!
  for (let i = 0; i < SEGMENTS_PER_STEP && primes.base < hi; i++) countSegment(primes)
  if (primes.base < hi) return MORE
  writeText(count.toString())
  return DONE
}

function start(): void {
  const input = new Reader()
  const lo = input.u64()
  hi = input.u64()
  require(lo <= hi && hi <= MAX_RANGE_END)
  if (lo <= 2 && hi > 2) count = 1 // the only even prime
  sieve = new Sieve(max<u64>(lo, 3), hi)
}

function countSegment(primes: Sieve): void {
  const base = primes.next()
  const flags = primes.composite
  const end = <i32>min<u64>(SEGMENT_LENGTH, (hi - base + 1) >> 1)
  let found = end
  let i = 0
  // Flags are 0 or 1, so the popcount of eight of them is the number of composites.
  for (; i + 8 <= end; i += 8) found -= <i32>popcnt(load<u64>(changetype<usize>(flags) + i))
  for (; i < end; i++) found -= <i32>unchecked(flags[i])
  count += found
}
