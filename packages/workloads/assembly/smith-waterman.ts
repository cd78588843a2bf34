/**
 * Best local alignment score of protein pairs: Smith–Waterman with affine gaps (O. Gotoh, J. Mol. Biol. 162, 1982)
 * and BLOSUM62. A gap of k residues costs open + (k − 1) · extend, as in EMBOSS `water`.
 * Input: u32 open and u32 extend in halves of a score unit, u32 pairs, then for each pair u32 length and letters of
 * the one sequence, u32 length and letters of the other.
 * Output: one line a pair, the score with one decimal.
 */
import { DONE, MORE, Reader, require, writeText } from './kit'
import { encodeResidues, PADDING_RESIDUE, scoreRow } from './lib/blosum62'

/** Enough cells of the alignment matrix to keep one call of `step` busy for a few milliseconds. */
const CELLS_PER_STEP = 1_000_000
const LARGEST_LENGTH: u32 = 40_000
const LARGEST_GAP: u32 = 10_000
/** Stands for minus infinity: it is below every real score, and far enough from the minimum not to overflow. */
const NEVER: i32 = i32.MIN_VALUE / 2
/** Columns computed together: the number of residues that fit in a vector. */
const BLOCK = 16

let input: Reader | null = null
let gapOpen: i32 = 0
let gapExtend: i32 = 0
let pairsLeft: u32 = 0
let output = ''

// The current pair. The matrix has one row per residue of `a` and one column per residue of `b`.
let a: StaticArray<u8> = new StaticArray<u8>(0)
let b: StaticArray<u8> = new StaticArray<u8>(0)
/** The final partial block of `b`, padded to a whole block. */
const tail = new StaticArray<u8>(BLOCK)
let row: i32 = 0
let best: i32 = 0
/**
 * For each column, the best score of an alignment that ends in the previous row. `gapAbove` holds the same for
 * alignments that end with a gap in `b`.
 */
let above: StaticArray<i32> = new StaticArray<i32>(0)
let gapAbove: StaticArray<i32> = new StaticArray<i32>(0)

export function step(): i32 {
  if (!input) start()
  let cells = 0
  while (cells < CELLS_PER_STEP) {
    if (row < a.length) {
      alignRow(unchecked(a[row++]))
      cells += b.length
      if (row == a.length) output += formatHalves(best) + '\n'
    } else if (pairsLeft > 0) {
      pairsLeft--
      nextPair()
      cells += 1
    } else {
      writeText(output)
      return DONE
    }
  }
  return MORE
}

function start(): void {
  const reader = new Reader()
  const open = reader.u32()
  const extend = reader.u32()
  require(extend <= open && open <= LARGEST_GAP)
  gapOpen = open
  gapExtend = extend
  pairsLeft = reader.u32()
  input = reader
}

function nextPair(): void {
  a = sequence()
  b = sequence()
  row = 0
  best = 0
  const whole = b.length & -BLOCK
  memory.fill(changetype<usize>(tail), PADDING_RESIDUE, BLOCK)
  memory.copy(changetype<usize>(tail), changetype<usize>(b) + whole, b.length - whole)
  const columns = (b.length + BLOCK - 1) & -BLOCK
  if (above.length < columns) {
    above = new StaticArray<i32>(columns)
    gapAbove = new StaticArray<i32>(columns)
  }
  for (let j = 0; j < columns; j++) {
    unchecked((above[j] = 0))
    unchecked((gapAbove[j] = NEVER))
  }
}

function sequence(): StaticArray<u8> {
  const reader = input!
  const length = reader.u32()
  require(length >= 1 && length <= LARGEST_LENGTH)
  const residues = reader.byteArray(length)
  encodeResidues(residues)
  return residues
}

/**
 * Computes one row of the matrix, four columns at a time. A gap in `a` depends on the columns to the left, which would
 * serialize them. Since opening a gap costs at least as much as extending one, no gap needs to start where another
 * ends. The best gap at a column is therefore the maximum, over all columns to its left, of the score without such a
 * gap minus the gap cost. A two-step prefix scan finds it within a vector (W. D. Hillis, G. L. Steele, CACM 29, 1986),
 * and `gapInA` carries it to the next. Padding scores 0 against any residue, so no alignment gains by extending into
 * it.
 */
function alignRow(residue: u8): void {
  const table = scoreRow(residue)
  const lowScores = v128.load(table)
  const highScores = v128.load(table, BLOCK)
  const open = i32x4.splat(gapOpen)
  const extend = i32x4.splat(gapExtend)
  const extendTwice = i32x4.add(extend, extend)
  const extendByLane = i32x4.mul(extend, i32x4(0, 1, 2, 3))
  const extendByFour = i32x4.add(extendTwice, extendTwice)
  const never = i32x4.splat(NEVER)
  let previous = i32x4.splat(0)
  let gapInA = i32x4.sub(previous, open)
  let highest = i32x4.splat(best)
  let column = changetype<usize>(above)
  let gaps = changetype<usize>(gapAbove)
  const whole = b.length & -BLOCK
  for (let j = 0; j < b.length; j += BLOCK) {
    const indexes = v128.load(j < whole ? changetype<usize>(b) + j : changetype<usize>(tail))
    // An index outside of 0 to 15 gives 0.
    const low = i8x16.swizzle(lowScores, indexes)
    const high = i8x16.swizzle(highScores, i8x16.sub(indexes, i8x16.splat(<i8>BLOCK)))
    let scores = v128.or(low, high)
    for (let part = 0; part < 4; part++, column += BLOCK, gaps += BLOCK) {
      const up = v128.load(column)
      const diagonal = v128.shuffle<i32>(previous, up, 3, 4, 5, 6)
      // The matrix is in whole units, the gaps in halves.
      const match = i32x4.add(diagonal, i32x4.shl(i32x4.extend_low_i16x8_s(i16x8.extend_low_i8x16_s(scores)), 1))
      scores = v128.shuffle<i32>(scores, scores, 1, 2, 3, 0)
      const gapInB = i32x4.max_s(i32x4.sub(up, open), i32x4.sub(v128.load(gaps), extend))
      const ungapped = i32x4.max_s(i32x4.max_s(match, i32x4.splat(0)), gapInB)
      let opened = i32x4.sub(ungapped, open)
      opened = i32x4.max_s(opened, i32x4.sub(v128.shuffle<i32>(never, opened, 3, 4, 5, 6), extend))
      opened = i32x4.max_s(opened, i32x4.sub(v128.shuffle<i32>(never, opened, 2, 3, 4, 5), extendTwice))
      const here = i32x4.max_s(v128.shuffle<i32>(never, opened, 3, 4, 5, 6), i32x4.sub(gapInA, extendByLane))
      const left = i32x4.max_s(ungapped, here)
      gapInA = i32x4.max_s(v128.shuffle<i32>(opened, opened, 3, 3, 3, 3), i32x4.sub(gapInA, extendByFour))
      v128.store(column, left)
      v128.store(gaps, gapInB)
      highest = i32x4.max_s(highest, left)
      previous = up
    }
  }
  best = max(
    max(i32x4.extract_lane(highest, 0), i32x4.extract_lane(highest, 1)),
    max(i32x4.extract_lane(highest, 2), i32x4.extract_lane(highest, 3)),
  )
}

function formatHalves(halves: i32): string {
  return (halves >> 1).toString() + (halves & 1 ? '.5' : '.0')
}
