/**
 * Montgomery arithmetic modulo an odd number of up to 120 bits (P. L. Montgomery, Mathematics of Computation 44, 1985).
 * A number is two 64-bit words. Functions return the low word and store the high word in `resultHigh`.
 */
export let resultHigh: u64 = 0

let modulusLow: u64 = 1
let modulusHigh: u64 = 0
/** −1 / modulus modulo 2^64. */
let inverse: u64 = 0

/** Sets the odd modulus for all later operations. */
export function setModulus(low: u64, highWord: u64): void {
  modulusLow = low
  modulusHigh = highWord
  let x: u64 = low
  // Newton iteration: each round doubles the number of correct bits, starting from three.
  for (let i = 0; i < 5; i++) x *= 2 - low * x
  inverse = 0 - x
}

/** Returns the Montgomery product a · b / 2^128. */
export function montgomeryMultiply(aLow: u64, aHigh: u64, bLow: u64, bHigh: u64): u64 {
  let t0: u64 = 0
  let t1: u64 = 0
  for (let i = 0; i < 2; i++) {
    const b = i == 0 ? bLow : bHigh
    t0 = product(aLow, b, t0, 0)
    t1 = product(aHigh, b, t1, resultHigh)
    const t2 = resultHigh
    const m = t0 * inverse
    product(m, modulusLow, t0, 0)
    t0 = product(m, modulusHigh, t1, resultHigh)
    t1 = t2 + resultHigh
  }
  if (t1 < modulusHigh || (t1 == modulusHigh && t0 < modulusLow)) {
    resultHigh = t1
    return t0
  }
  resultHigh = t1 - modulusHigh - u64(t0 < modulusLow)
  return t0 - modulusLow
}

/** Returns the absolute difference |a − b| of two 128-bit numbers. */
export function absoluteDifference(aLow: u64, aHigh: u64, bLow: u64, bHigh: u64): u64 {
  if (aHigh > bHigh || (aHigh == bHigh && aLow >= bLow)) {
    resultHigh = aHigh - bHigh - u64(aLow < bLow)
    return aLow - bLow
  }
  resultHigh = bHigh - aHigh - u64(bLow < aLow)
  return bLow - aLow
}

/** Returns the greatest common divisor of a number and the modulus. For 0 that is the modulus. */
export function gcdWithModulus(low: u64, highWord: u64): u64 {
  let aLow = low
  let aHigh = highWord
  let bLow = modulusLow
  let bHigh = modulusHigh
  while ((aLow | aHigh) != 0) {
    // The modulus is odd: factors of 2 are not common.
    while ((aLow & 1) == 0) {
      aLow = (aLow >> 1) | (aHigh << 63)
      aHigh >>= 1
    }
    const isLess = aHigh < bHigh || (aHigh == bHigh && aLow < bLow)
    const smallerLow = isLess ? aLow : bLow
    const smallerHigh = isLess ? aHigh : bHigh
    aLow = absoluteDifference(aLow, aHigh, bLow, bHigh)
    aHigh = resultHigh
    bLow = smallerLow
    bHigh = smallerHigh
  }
  resultHigh = bHigh
  return bLow
}

/** Returns a · b + c + d, which always fits in two 64-bit words. */
function product(a: u64, b: u64, c: u64, d: u64): u64 {
  const a0 = a & 0xffffffff
  const a1 = a >> 32
  const b0 = b & 0xffffffff
  const b1 = b >> 32
  const low = a0 * b0
  const middle = a1 * b0 + (low >> 32)
  const other = a0 * b1 + (middle & 0xffffffff)
  const word = (other << 32) | (low & 0xffffffff)
  const withC = word + c
  const sum = withC + d
  resultHigh = a1 * b1 + (middle >> 32) + (other >> 32) + u64(withC < word) + u64(sum < withC)
  return sum
}
