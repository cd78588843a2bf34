/**
 * The checker for `matrix-product` (R. Freivalds, Probabilistic machines can use less running time, 1977). If A·B = C,
 * then A·(B·x) = C·x for any vector x, which takes n² multiplications instead of n³. A wrong C passes four random
 * vectors with probability 2^−124. The vectors are derived from a digest of the answer, so they cannot be known before
 * the answer is fixed.
 */
import { Random, Reader, writeText } from './kit'
import { PRIME, readMatrix, readRowCount } from './lib/matrix'
import { sha256 } from './lib/sha256'

const VECTORS = 4

export function run(): void {
  const all = new Reader()
  const bytes = all.byteArray(all.remaining)
  const seed = sha256(changetype<usize>(bytes), bytes.length)
  const input = new Reader()
  input.u32()
  const rows = readRowCount(input)
  const left = readMatrix(input, rows)
  const right = readMatrix(input, rows)
  writeText(input.remaining == 4 * rows * rows && isProduct(left, right, input, rows, seed) ? 'right' : 'wrong')
}

function isProduct(
  left: StaticArray<u32>,
  right: StaticArray<u32>,
  answer: Reader,
  rows: i32,
  seed: StaticArray<u32>,
): bool {
  const product = new StaticArray<u32>(rows * rows)
  for (let i = 0; i < product.length; i++) {
    const value = answer.u32()
    // Accept only the canonical form.
    if (value >= PRIME) return false
    product[i] = value
  }
  for (let i = 0; i < VECTORS; i++) {
    // Each vector is seeded by a separate 64 bits of the digest.
    const random = new Random((<u64>seed[2 * i] << 32) | seed[2 * i + 1])
    const vector = new StaticArray<u32>(rows)
    for (let k = 0; k < rows; k++) vector[k] = <u32>random.below(PRIME)
    const expected = times(left, times(right, vector))
    const found = times(product, vector)
    for (let k = 0; k < rows; k++) if (expected[k] != found[k]) return false
  }
  return true
}

function times(matrix: StaticArray<u32>, vector: StaticArray<u32>): StaticArray<u32> {
  const rows = vector.length
  const out = new StaticArray<u32>(rows)
  for (let row = 0; row < rows; row++) {
    let sum: u64 = 0
    for (let k = 0; k < rows; k++) sum = (sum + <u64>matrix[row * rows + k] * vector[k]) % PRIME
    out[row] = <u32>sum
  }
  return out
}
