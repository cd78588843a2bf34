/**
 * Counts the words of a text, ignoring case. A word is a run of the letters A to Z, and every other byte is a
 * separator.
 * Input: the text. Output: one 'word count' line per word, in alphabetical order.
 */
import { DONE, MORE, require, Writer } from './kit'
import { inputRead, inputSize } from './kit/abi'

/** Enough text to keep one call of `step` busy for a millisecond or two. */
const BYTES_PER_STEP = 1 << 16
/** Maximum text size, which fits in memory even if every word is distinct. */
const LARGEST_TEXT = 1 << 17
const FIRST_SLOTS = 1 << 10
/** Zero padding after the text. It terminates the last word and allows a 16-byte read at any letter. */
const GUARD = 16

let text: StaticArray<u8> = new StaticArray<u8>(0)
let textLength: i32 = 0
let started = false
let position: i32 = 0

// One entry per distinct word: its first occurrence in the text, and its count.
const starts = new Array<i32>()
const lengths = new Array<i32>()
const counts = new Array<u32>()
/** The hash table, with linear probing. A slot holds an entry's index + 1, or 0 if empty. It is at most half full. */
let slots: StaticArray<i32> = new StaticArray<i32>(FIRST_SLOTS)

export function step(): i32 {
  if (!started) start()
  countWords(min(position + BYTES_PER_STEP, textLength))
  if (position < textLength) return MORE
  writeHistogram()
  return DONE
}

function start(): void {
  textLength = inputSize()
  require(textLength <= LARGEST_TEXT)
  text = new StaticArray<u8>(textLength + GUARD)
  const first = changetype<usize>(text)
  require(inputRead(first, 0, textLength) == textLength)
  // The zero padding contains no letters, so it stays zero.
  for (let i = 0; i < textLength; i += 16) v128.store(first + i, lowerCase(v128.load(first + i)))
  started = true
}

/** Maps each letter to lower case and every other byte to 0. */
function lowerCase(bytes: v128): v128 {
  const letters = v128.or(bytes, i8x16.splat(0x20))
  const isLetter = i8x16.lt_u(i8x16.sub(letters, i8x16.splat(0x61)), i8x16.splat(26))
  return v128.and(letters, isLetter)
}

/** Counts the words that begin before the text offset `pause`. */
function countWords(pause: i32): void {
  const first = changetype<usize>(text)
  let at = first + position
  while (at < first + pause) {
    if (load<u8>(at) == 0) {
      at++
      continue
    }
    const from = at
    let hash: u32 = 2166136261 // FNV-1a
    for (let letter = load<u8>(at); letter != 0; letter = load<u8>(at)) {
      hash = (hash ^ letter) * 16777619
      at++
    }
    count(<i32>(from - first), <i32>(at - from), hash)
  }
  position = <i32>(at - first)
}

function count(from: i32, length: i32, hash: u32): void {
  const mask = slots.length - 1
  let slot = <i32>hash & mask
  while (true) {
    const entry = unchecked(slots[slot]) - 1
    if (entry < 0) break
    if (unchecked(lengths[entry]) == length && areSame(unchecked(starts[entry]), from, length)) {
      unchecked(counts[entry]++)
      return
    }
    slot = (slot + 1) & mask
  }
  starts.push(from)
  lengths.push(length)
  counts.push(1)
  unchecked((slots[slot] = counts.length))
  if (2 * counts.length > slots.length) growSlots()
}

function growSlots(): void {
  slots = new StaticArray<i32>(2 * slots.length)
  const mask = slots.length - 1
  for (let entry = 0; entry < counts.length; entry++) {
    let hash: u32 = 2166136261
    for (let i = 0; i < lengths[entry]; i++) hash = (hash ^ text[starts[entry] + i]) * 16777619
    let slot = <i32>hash & mask
    while (slots[slot] != 0) slot = (slot + 1) & mask
    slots[slot] = entry + 1
  }
}

/** Compares two words eight bytes at a time. Most words need one comparison. */
function areSame(one: i32, other: i32, length: i32): bool {
  const a = changetype<usize>(text) + one
  const b = changetype<usize>(text) + other
  if (length <= 8) return (load<u64>(a) ^ load<u64>(b)) << (64 - 8 * length) == 0
  for (let at = 0; at < length - 8; at += 8) if (load<u64>(a + at) != load<u64>(b + at)) return false
  return load<u64>(a + length - 8) == load<u64>(b + length - 8)
}

function compareBytes(one: i32, other: i32, length: i32): i32 {
  const base = changetype<usize>(text)
  return memory.compare(base + one, base + other, length)
}

function compareWords(one: i32, other: i32): i32 {
  const order = compareBytes(starts[one], starts[other], min(lengths[one], lengths[other]))
  return order != 0 ? order : lengths[one] - lengths[other]
}

function writeHistogram(): void {
  const order = new Array<i32>(counts.length)
  let size = 0
  for (let entry = 0; entry < counts.length; entry++) {
    order[entry] = entry
    size += lengths[entry] + 12 // a space, at most ten digits, a line feed
  }
  order.sort(compareWords)
  const output = new Writer(size)
  for (let i = 0; i < order.length; i++) {
    const entry = order[i]
    output.copy(changetype<usize>(text) + starts[entry], lengths[entry])
    output.u8(0x20)
    writeDecimal(output, counts[entry])
    output.u8(0x0a)
  }
  output.flush()
}

/** Writes a number without allocating a string, because memory is never freed. */
function writeDecimal(output: Writer, value: u32): void {
  let unit: u32 = 1
  while (value / unit >= 10) unit *= 10
  for (; unit > 0; unit /= 10) output.u8(<u8>(0x30 + ((value / unit) % 10)))
}
