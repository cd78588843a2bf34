/**
 * Draws a square tile of the Mandelbrot set. It samples every pixel at ever new offsets until a budget of iterations is spent,
 * so that all tiles take about equally long.
 * Input: f64 left, f64 top, f64 width of a pixel, u32 pixels a side (at most 128), u32 budget. Output: RGB bytes, row by row.
 */
import { DONE, MORE, Reader, require, Writer } from './kit'

const MAX_SIDE = 128
const MAX_ITERATIONS = 1500
/** The cost of coloring a sample, in iterations. */
const COLOR_COST = 20
/** A cycle of colors in RGB. The last equals the first. */
const PALETTE: StaticArray<f64> = [6, 30, 40, 8, 122, 75, 150, 220, 170, 255, 250, 225, 242, 173, 78, 6, 30, 40]

const sums = new StaticArray<f64>(3 * MAX_SIDE * MAX_SIDE)
let left: f64 = 0
let top: f64 = 0
let pixel: f64 = 0
let side = 0
let budget: i64 = 0
let rows = 0

/** Samples one row. */
export function step(): i32 {
  if (side == 0) start()
  const row = rows % side
  const pass = <f64>(rows / side)
  // Multiples of two irrational numbers spread the samples evenly over a pixel.
  const right = (pass * Math.SQRT2) % 1
  const down = (pass * Math.LN2) % 1
  for (let column = 0; column < side; column++)
    sample(left + (<f64>column + right) * pixel, top + (<f64>row + down) * pixel, 3 * (row * side + column))
  rows++
  if (budget > 0 || rows % side != 0) return MORE
  const output = new Writer(3 * side * side)
  for (let at = 0; at < 3 * side * side; at++) output.u8(<u8>(sums[at] / (pass + 1)))
  output.flush()
  return DONE
}

function start(): void {
  const input = new Reader()
  left = input.f64()
  top = input.f64()
  pixel = input.f64()
  side = <i32>input.u32()
  budget = <i64>input.u32()
  require(side >= 1 && side <= MAX_SIDE)
}

/** Adds the color of a point to the pixel at `at`. Points of the set are black. */
function sample(real: f64, imaginary: f64, at: i32): void {
  let x: f64 = 0
  let y: f64 = 0
  let count = 0
  for (; count < MAX_ITERATIONS && x * x + y * y < 256; count++) {
    const next = x * x - y * y + real
    y = 2 * x * y + imaginary
    x = next
  }
  budget -= count + COLOR_COST
  if (count == MAX_ITERATIONS) return
  const position = 1.3 * Math.log2(Math.max(1, <f64>count + 4 - Math.log2(Math.log2(x * x + y * y)))) + 3.75
  const from = 3 * (<i32>position % 5)
  const weight = position - Math.floor(position)
  for (let channel = 0; channel < 3; channel++)
    sums[at + channel] += PALETTE[from + channel] * (1 - weight) + PALETTE[from + 3 + channel] * weight
}
