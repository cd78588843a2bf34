/** Iteration limit of the continued fraction in `betaCdf`. It is enough for all observation counts that occur. */
const MAX_TERMS = 500
const PRECISION = 1e-13
/** Bisection steps: the quantile is accurate to 1e-9. */
const BISECTION_STEPS = 30

/**
 * Natural logarithm of the gamma function, for x > 0. Stirling's series above 8, the recurrence Γ(x+1) = x·Γ(x) below
 * (NIST Digital Library of Mathematical Functions, 5.5.1 and 5.11.1).
 */
function logGamma(x: number): number {
  let shift = 0
  while (x < 8) shift -= Math.log(x++)
  const inverse = 1 / (x * x)
  const series = (1 / 12 - inverse * (1 / 360 - inverse * (1 / 1260 - inverse / 1680))) / x
  return shift + (x - 0.5) * Math.log(x) - x + 0.5 * Math.log(2 * Math.PI) + series
}

/**
 * The CDF of Beta(a, b) at x, for positive a and b. Evaluates the continued fraction of the regularized
 * incomplete beta function (NIST DLMF 8.17.22) by Lentz's method (1976).
 */
export function betaCdf(x: number, a: number, b: number): number {
  if (x <= 0) return 0
  if (x >= 1) return 1
  // Closed forms for the common case of a node with only good or only bad observations.
  if (a === 1) return 1 - (1 - x) ** b
  if (b === 1) return x ** a
  // The fraction converges quickly only below the mean, so use symmetry above it.
  if (x > (a + 1) / (a + b + 2)) return 1 - betaCdf(1 - x, b, a)
  const front = Math.exp(a * Math.log(x) + b * Math.log1p(-x) + logGamma(a + b) - logGamma(a) - logGamma(b))
  let c = 1
  let d = 1 / (1 - ((a + b) * x) / (a + 1))
  let fraction = d
  for (let m = 1; m < MAX_TERMS; m++) {
    const even = (m * (b - m) * x) / ((a + 2 * m - 1) * (a + 2 * m))
    d = 1 / (1 + even * d)
    c = 1 + even / c
    fraction *= c * d
    const odd = (-(a + m) * (a + b + m) * x) / ((a + 2 * m) * (a + 2 * m + 1))
    d = 1 / (1 + odd * d)
    c = 1 + odd / c
    const change = c * d
    fraction *= change
    if (Math.abs(change - 1) < PRECISION) break
  }
  return (front * fraction) / a
}

/** The p-quantile of Beta(a, b). */
export function betaQuantile(p: number, a: number, b: number): number {
  if (b === 1) return p ** (1 / a)
  let low = 0
  let high = 1
  for (let i = 0; i < BISECTION_STEPS; i++) {
    const middle = (low + high) / 2
    if (betaCdf(middle, a, b) < p) low = middle
    else high = middle
  }
  return low
}
