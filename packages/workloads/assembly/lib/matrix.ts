import { Reader, require } from '../kit'

/** Matrix entries are integers modulo this prime, so that the product of two fits in 64 bits. */
export const PRIME: u64 = 2_147_483_647
const MAX_ROWS: u32 = 256

/** Reads and validates the row count of a square matrix. */
export function readRowCount(input: Reader): i32 {
  const rows = input.u32()
  require(rows > 0 && rows <= MAX_ROWS)
  return rows
}

/** Reads a square matrix in row-major order. Traps if an entry is not below the prime. */
export function readMatrix(input: Reader, rows: i32): StaticArray<u32> {
  const matrix = new StaticArray<u32>(rows * rows)
  for (let i = 0; i < matrix.length; i++) {
    const value = input.u32()
    require(value < PRIME)
    matrix[i] = value
  }
  return matrix
}
