/**
 * Segmented sieve of Eratosthenes over odd numbers (C. Bays, R. Hudson, BIT 17, 1977). Memory is one segment,
 * which fits a first-level cache, plus the primes up to the square root of the end of the range.
 */

/** Number of odd numbers in one segment. Each takes one byte. */
export const SEGMENT_LENGTH: i32 = 1 << 15

/** The largest supported end of a range. It keeps the table of base primes below 630 kB. */
export const MAX_RANGE_END: u64 = 1_000_000_000_000

export class Sieve {
  /** Flags of the segment that `next` sieved: 1 where the odd number `base + 2·index` is composite. */
  readonly composite: StaticArray<u8> = new StaticArray<u8>(SEGMENT_LENGTH)
  /** The odd number that index 0 stands for. */
  base: u64
  /** The odd primes up to the square root of the range's end, ascending. */
  private primes: StaticArray<u32>
  /** For each base prime, the index of its next odd multiple in the next segment. */
  private offsets: StaticArray<u32>

  /** Sieves from the first odd number at or after `from`, which must be at least 3, up to at most `end`. */
  constructor(from: u64, end: u64) {
    const base = from | 1
    const primes = oddPrimes(squareRoot(end))
    const count = primes.length
    const offsets = new StaticArray<u32>(count)
    for (let i = 0; i < count; i++) {
      const p = <u64>unchecked(primes[i])
      let multiple = p * p
      if (multiple < base) {
        multiple = ((base + p - 1) / p) * p
        if ((multiple & 1) == 0) multiple += p
      }
      unchecked((offsets[i] = <u32>((multiple - base) >> 1)))
    }
    this.base = base
    this.primes = primes
    this.offsets = offsets
  }

  /** Sieves the next segment, and returns its first odd number. */
  next(): u64 {
    const primes = this.primes
    const offsets = this.offsets
    const flags = changetype<usize>(this.composite)
    memory.fill(flags, 0, SEGMENT_LENGTH)
    for (let i = 0, count = primes.length; i < count; i++) {
      let at = unchecked(offsets[i])
      if (at < <u32>SEGMENT_LENGTH) at = mark(flags, at, unchecked(primes[i]))
      unchecked((offsets[i] = at - SEGMENT_LENGTH))
    }
    const base = this.base
    this.base += 2 * SEGMENT_LENGTH
    return base
  }
}

/** Marks every `p`th flag from `at`, unrolled four times, and returns the first index past the segment. */
function mark(flags: usize, at: u32, p: u32): u32 {
  for (; at + 3 * p < <u32>SEGMENT_LENGTH; at += 4 * p) {
    store<u8>(flags + at, 1)
    store<u8>(flags + at + p, 1)
    store<u8>(flags + at + 2 * p, 1)
    store<u8>(flags + at + 3 * p, 1)
  }
  for (; at < <u32>SEGMENT_LENGTH; at += p) store<u8>(flags + at, 1)
  return at
}

/** The largest integer whose square is at most `n`; exact for n below 2^52. */
function squareRoot(n: u64): u32 {
  return <u32>Math.sqrt(<f64>n)
}

/** The odd primes up to and including `limit`. */
function oddPrimes(limit: u32): StaticArray<u32> {
  const composite = new StaticArray<u8>(limit + 1)
  let count = 0
  for (let n: u32 = 3; n <= limit; n += 2) {
    if (unchecked(composite[n])) continue
    count++
    for (let m: u64 = <u64>n * n; m <= limit; m += 2 * n) unchecked((composite[<i32>m] = 1))
  }
  const primes = new StaticArray<u32>(count)
  for (let n: u32 = 3, i = 0; n <= limit; n += 2) {
    if (!unchecked(composite[n])) unchecked((primes[i++] = n))
  }
  return primes
}
