/**
 * Multiplies two square matrices of whole numbers modulo 2^31 − 1.
 * Input: u32 rows (up to 256), then both matrices row by row as u32. Output: the product in the same form.
 */
import { DONE, MORE, Reader, Writer } from './kit'
import { PRIME, readMatrix, readRowCount } from './lib/matrix'

/** Enough multiplications to keep one call of `step` busy for a few milliseconds. */
const PRODUCTS_PER_STEP = 1_000_000

let rows: i32 = 0
let row: i32 = 0
let left: StaticArray<u32> = new StaticArray<u32>(0)
let right: StaticArray<u32> = new StaticArray<u32>(0)
let output: Writer = new Writer(0)

export function step(): i32 {
  if (rows == 0) start()
  for (let done = 0; row < rows && done < PRODUCTS_PER_STEP; row++, done += rows * rows) multiplyRow()
  if (row < rows) return MORE
  output.flush()
  return DONE
}

function start(): void {
  const input = new Reader()
  const count = readRowCount(input)
  left = readMatrix(input, count)
  right = readMatrix(input, count)
  output = new Writer(4 * count * count)
  rows = count
}

function multiplyRow(): void {
  for (let column = 0; column < rows; column++) {
    let sum: u64 = 0
    for (let k = 0; k < rows; k++) sum = (sum + <u64>left[row * rows + k] * right[k * rows + column]) % PRIME
    output.u32(<u32>sum)
  }
}
