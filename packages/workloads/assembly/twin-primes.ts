/**
 * Counts the twin primes (p, p + 2) with lo ≤ p < hi. Ranges that follow one another count each pair once.
 * Input: u64 lo, u64 hi. Output: the count in decimal digits.
 */
import { DONE, MORE, Reader, require, writeText } from './kit'
import { MAX_RANGE_END, SEGMENT_LENGTH, Sieve } from './lib/sieve'

/** Enough sieve segments to keep one call of `step` busy for a few milliseconds. */
const SEGMENTS_PER_STEP = 64

let sieve: Sieve | null = null
/** Exclusive upper bound for p + 2. */
let end: u64 = 0
let count: u64 = 0
/** 1 if the odd number just before the next segment is a prime within the range, otherwise 0. */
let previousIsPrime: i32 = 0

export function step(): i32 {
  if (!sieve) start()
  const primes = sieve!
  for (let i = 0; i < SEGMENTS_PER_STEP && primes.base < end; i++) countSegment(primes)
  if (primes.base < end) return MORE
  writeText(count.toString())
  return DONE
}

function start(): void {
  const input = new Reader()
  const lo = input.u64()
  const hi = input.u64()
  require(lo <= hi && hi < MAX_RANGE_END - 2)
  end = lo < hi ? hi + 2 : 0
  sieve = new Sieve(max<u64>(lo, 3), hi + 2)
}

function countSegment(primes: Sieve): void {
  const base = primes.next()
  const flags = changetype<usize>(primes.composite)
  const length = <i32>min<u64>(SEGMENT_LENGTH, (end - base + 1) >> 1)
  let found = previousIsPrime & (1 ^ <i32>load<u8>(flags))
  let i = 1
  // A flag is 0 or 1. Eight at a time: both of a pair are prime where neither flag is set.
  for (; i + 8 <= length; i += 8) {
    found += 8 - <i32>popcnt(load<u64>(flags + i) | load<u64>(flags + i - 1))
  }
  for (; i < length; i++) found += 1 ^ <i32>(load<u8>(flags + i) | load<u8>(flags + i - 1))
  previousIsPrime = 1 ^ <i32>load<u8>(flags + length - 1)
  count += found
}
