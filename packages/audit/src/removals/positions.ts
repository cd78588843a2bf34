import { AskeeError } from '@askee/core'

/** An inclusive range of entry indexes. */
export interface EntryIndexRange {
  readonly first: number
  readonly last: number
}

/** Maximum number of entry indexes in one purge or erasure event, so that the list fits in the event's content. */
export const MAX_INDEXES_PER_EVENT = 500
/** Maximum length of a list of entry indexes as text: 15 digits and a comma for each index. */
const MAX_TEXT = 16 * MAX_INDEXES_PER_EVENT
const TEXT = /^\d{1,15}(-\d{1,15})?(,\d{1,15}(-\d{1,15})?)*$/

/**
 * Formats log entry indexes as ranges: 1, 2, 3, 4 and 9 become `1-4,9`.
 * @param positions 1 to 500 indexes in ascending order
 */
export function formatEntryIndexes(positions: readonly number[]): string {
  const ranges: { first: number; last: number }[] = []
  for (const position of positions) {
    const range = ranges.at(-1)
    if (range?.last === position - 1) range.last = position
    else ranges.push({ first: position, last: position })
  }
  return formatRanges(ranges)
}

/** Formats ranges of entry indexes as text, such as `1-4,9`. The ranges must be in ascending order, with gaps between them. */
export function formatRanges(ranges: readonly EntryIndexRange[]): string {
  return ranges.map(({ first, last }) => (first === last ? `${first}` : `${first}-${last}`)).join(',')
}

/**
 * Parses the output of `formatEntryIndexes`, rejecting any non-canonical form.
 * @throws AskeeError `audit/removal`
 */
export function parseEntryIndexes(text: string): EntryIndexRange[] {
  if (text.length > MAX_TEXT || !TEXT.test(text)) throw malformed('positions like 1-4,9')
  const ranges = text.split(',').map((part) => {
    const [first, last = first] = part.split('-').map(Number) as [number, number?]
    return { first, last }
  })
  for (const [i, { first, last }] of ranges.entries()) {
    if (last < first || first <= (ranges[i - 1]?.last ?? -2) + 1) throw malformed('ascending positions')
  }
  const count = countEntryIndexes(ranges)
  if (count > MAX_INDEXES_PER_EVENT) throw malformed(`at most ${MAX_INDEXES_PER_EVENT} positions`)
  if (formatRanges(ranges) !== text) throw malformed('positions in canonical form')
  return ranges
}

export function expandRanges(ranges: readonly EntryIndexRange[]): number[] {
  return ranges.flatMap(({ first, last }) => Array.from({ length: last - first + 1 }, (_, i) => first + i))
}

export function countEntryIndexes(ranges: readonly EntryIndexRange[]): number {
  return ranges.reduce((sum, { first, last }) => sum + last - first + 1, 0)
}

function malformed(expected: string): AskeeError {
  return new AskeeError('audit/removal', `a removal does not say what was removed: expected ${expected}`)
}
