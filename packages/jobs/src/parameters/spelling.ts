import { normalizeColumnName } from './table.ts'

const MAX_TYPOS = 2
const CHARACTERS_PER_TYPO = 3

/** Whether a few wrong, missing, extra or swapped characters turn the text into the name. */
export function isMisspelling(text: string, name: string, maxTypos = MAX_TYPOS): boolean {
  const [a, b] = [normalizeColumnName(text), normalizeColumnName(name)]
  return isWithinEdits(a, b, Math.min(maxTypos, Math.floor(b.length / CHARACTERS_PER_TYPO)))
}

function isWithinEdits(a: string, b: string, edits: number): boolean {
  if (a === b || edits === 0) return a === b
  let at = 0
  while (a[at] === b[at]) at++
  const skipping = (i: number, k: number): boolean =>
    isWithinEdits(a.slice(at + i), b.slice(at + k), edits - 1)
  const isSwapped = a[at] === b[at + 1] && a[at + 1] === b[at]
  return skipping(1, 1) || skipping(1, 0) || skipping(0, 1) || (isSwapped && skipping(2, 2))
}
