/** Finds checksummed base32 among the words of a copied text. */
import { distinctBy, foldBase32, searchCopiedText } from '@askee/core/copied-text'
import { fromBase32 } from './base32.ts'

/** Characters beyond this position are not searched. */
const MAX_SEARCHED_LENGTH = 262_144
/** How many words of a reading are tried as the start of a value, because each may cost a hash. */
const MAX_STARTS = 4096

/** A run of letters and digits. */
export interface Base32Word {
  readonly text: string
  /** The characters between the previous word and this one. */
  readonly gap: string
}

/** Bytes that a run of words encodes. */
interface Base32Run {
  readonly bytes: Uint8Array
  /** The index of the word after the run. */
  readonly end: number
}

/** Splits a reading of `searchCopiedText`. */
export function splitBase32Words(reading: string): Base32Word[] {
  const folded = foldBase32(reading.slice(0, MAX_SEARCHED_LENGTH).replace(/[^\n -~]/g, '?'))
  const parts = folded.split(/([\dA-Z]+)/)
  return parts.flatMap((text, i) => (i % 2 === 0 ? [] : { text, gap: parts[i - 1] ?? '' }))
}

/** Decodes the shortest valid run of whole words that begins at `start`, and has from `min` to `max` bytes. */
export function readBase32Run(
  words: readonly Base32Word[],
  start: number,
  [min, max]: readonly [number, number],
  isValid: (bytes: Uint8Array) => boolean,
): Base32Run | undefined {
  let run = ''
  for (let end = start + 1; end <= words.length; end++) {
    run += words[end - 1]?.text
    if (run.length > Math.ceil((8 * max) / 5)) break
    const bytes = run.length >= (8 * min) / 5 ? fromBase32(run) : undefined
    if (bytes !== undefined && isValid(bytes)) return { bytes, end }
  }
  return undefined
}

/** Returns the valid runs of `size` bytes, each with the index of its first word. */
export function listBase32Runs(
  words: readonly Base32Word[],
  mayBegin: (word: Base32Word) => boolean,
  size: number,
  isValid: (bytes: Uint8Array) => boolean,
): (Base32Run & { readonly start: number })[] {
  const starts = words.flatMap((word, start) => (mayBegin(word) ? start : []))
  return starts.slice(0, MAX_STARTS).flatMap((start) => {
    const run = readBase32Run(words, start, [size, size], isValid)
    return run === undefined ? [] : { ...run, start }
  })
}

/**
 * Returns the different valid values of a fixed size in a copied text. Nothing is corrected. A value must begin with a version
 * byte below 8, so that its first digit is 0.
 */
export function findBase32(
  text: string,
  size: number,
  isValid: (bytes: Uint8Array) => boolean,
): Uint8Array[] {
  const runs = searchCopiedText(text, (reading) =>
    listBase32Runs(splitBase32Words(reading), (word) => word.text.startsWith('0'), size, isValid),
  )
  return distinctBy(
    runs.map(({ bytes }) => bytes),
    String,
  )
}
