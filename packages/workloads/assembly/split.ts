/**
 * Finds a factor of a composite number of up to 120 bits, using J. M. Pollard's rho method with R. P. Brent's cycle
 * detection (BIT 20, 1980). It takes about n^(1/4) iterations. Input and output: decimal digits.
 */
import { DONE, MORE, Reader, require, writeText } from './kit'
import { gcdWithModulus, absoluteDifference, resultHigh, montgomeryMultiply, setModulus } from './lib/residues'

/** Enough iterations to keep one call of `step` busy for a few milliseconds. */
const ITERATIONS_PER_STEP = 20_000
/** Iterations between gcd checks. One gcd costs about as much as a hundred iterations. */
const GCD_INTERVAL = 256
const SMALL: u64 = 1000

/** State of the sequence x → x² + increment: its current value, and its value when the iteration count last doubled. */
class RhoState {
  low: u64 = 2
  high: u64 = 0
  markLow: u64 = 2
  markHigh: u64 = 0
  iteration: u64 = 0
  nextMark: u64 = 1
}

let numberLow: u64 = 0
let numberHigh: u64 = 0
let increment: u64 = 1
let now = new RhoState()
/** The state at the last check that found no common divisor. */
let before = new RhoState()
let productLow: u64 = 1
let productHigh: u64 = 0
let gcdInterval = GCD_INTERVAL

export function step(): i32 {
  if (numberLow == 0) {
    readNumber()
    const small = smallFactor()
    if (small != 0) return found(small, 0)
    setModulus(numberLow, numberHigh)
  }
  for (let i = 0; i < ITERATIONS_PER_STEP; i++) {
    iterate()
    if (now.iteration % gcdInterval != 0) continue
    const low = gcdWithModulus(productLow, productHigh)
    if (low == numberLow && resultHigh == numberHigh) retry()
    else if (low != 1 || resultHigh != 0) return found(low, resultHigh)
    else copy(now, before)
  }
  return MORE
}

function iterate(): void {
  if (now.iteration == now.nextMark) {
    now.markLow = now.low
    now.markHigh = now.high
    now.nextMark *= 2
  }
  now.iteration++
  const square = montgomeryMultiply(now.low, now.high, now.low, now.high)
  // The sum is below 2^121 and need not be reduced.
  now.low = square + increment
  now.high = resultHigh + u64(now.low < square)
  const apart = absoluteDifference(now.low, now.high, now.markLow, now.markHigh)
  productLow = montgomeryMultiply(productLow, productHigh, apart, resultHigh)
  productHigh = resultHigh
}

/** Handles a gcd equal to the whole number: replays the last batch step by step, or starts a new sequence. */
function retry(): void {
  if (gcdInterval == 1) {
    increment++
    before = new RhoState()
    gcdInterval = GCD_INTERVAL
  } else gcdInterval = 1
  copy(before, now)
  productLow = 1
  productHigh = 0
}

function copy(from: RhoState, to: RhoState): void {
  memory.copy(changetype<usize>(to), changetype<usize>(from), offsetof<RhoState>())
}

/** Reads the number as one line of decimal digits. */
function readNumber(): void {
  const digits = new Reader().line()
  require(digits.length > 0 && digits.length <= 37)
  for (let i = 0; i < digits.length; i++) {
    const digit = digits.charCodeAt(i) - 0x30
    require(digit >= 0 && digit < 10)
    const low = (numberLow & 0xffffffff) * 10 + digit
    const middle = (numberLow >> 32) * 10 + (low >> 32)
    numberLow = (middle << 32) | (low & 0xffffffff)
    numberHigh = numberHigh * 10 + (middle >> 32)
  }
  require(numberHigh < 1 << 56 && (numberHigh != 0 || numberLow > 1))
}

/** Returns a factor below 1,000, or 0 if there is none. */
function smallFactor(): u64 {
  for (let factor: u64 = 2; factor < SMALL; factor++) {
    if (numberHigh == 0 && factor >= numberLow) return 0
    if (remainder(factor) == 0) return factor
  }
  return 0
}

let quotientLow: u64 = 0
let quotientHigh: u64 = 0
/**
 * Divides the number by a divisor below 2^32. Returns the remainder and stores the quotient in `quotientLow` and
 * `quotientHigh`.
 */
function remainder(divisor: u64): u64 {
  let rest: u64 = 0
  quotientHigh = numberHigh / divisor
  rest = numberHigh % divisor
  const upper = (rest << 32) | (numberLow >> 32)
  const lower = ((upper % divisor) << 32) | (numberLow & 0xffffffff)
  quotientLow = ((upper / divisor) << 32) | (lower / divisor)
  return lower % divisor
}

function found(low: u64, highWord: u64): i32 {
  numberLow = low
  numberHigh = highWord
  let digits = ''
  while ((numberLow | numberHigh) != 0) {
    digits = remainder(10).toString() + digits
    numberLow = quotientLow
    numberHigh = quotientHigh
  }
  writeText(digits)
  return DONE
}
