const view = new DataView(new ArrayBuffer(8))

/** Builds 2^k from its bits, because Math.pow is not guaranteed to be exact. */
function powerOfTwo(k: number): number {
  view.setBigUint64(0, BigInt(k + 1023) << 52n)
  return view.getFloat64(0)
}

function inverseFactorial(k: number): number {
  let factorial = 1
  for (let i = 2; i <= k; i++) factorial *= i
  return 1 / factorial
}

/** Computes e^x for x ≤ 0 with the same operations, in the same order, as `assembly/lib/exp.ts`. */
export function expOfNegative(x: number): number {
  if (x < -708) return 0
  const k = Math.floor(x * Math.LOG2E + 0.5)
  const r = x - k * 0.6931471803691238 - k * 1.9082149292705877e-10
  let sum = inverseFactorial(13)
  for (let i = 12; i >= 0; i--) sum = sum * r + inverseFactorial(i)
  return sum * powerOfTwo(k)
}
