/**
 * Finds the smallest factor of a number by trial division.
 * Input: u64, at least 2. Output: the factor in decimal digits; the number itself when it is prime.
 */
import { DONE, MORE, Reader, require, writeText } from './kit'

/** Enough divisions to keep one call of `step` busy for a few milliseconds. */
const DIVISIONS_PER_STEP = 500_000

let number: u64 = 0
let largest: u64 = 0
let candidate: u64 = 3

export function step(): i32 {
  if (number == 0) start()
  if (number % 2 == 0) return found(2)
  for (let i = 0; i < DIVISIONS_PER_STEP; i++, candidate += 2) {
    if (candidate > largest) return found(number)
    if (number % candidate == 0) return found(candidate)
  }
  return MORE
}

function start(): void {
  number = new Reader().u64()
  require(number >= 2)
  // The floating-point square root of a 64-bit number may be one too small.
  largest = <u64>Math.sqrt(<f64>number) + 1
}

function found(factor: u64): i32 {
  writeText(factor.toString())
  return DONE
}
