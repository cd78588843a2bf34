/** A half-open range of integers. */
export interface Range {
  readonly from: number
  readonly end: number
}

/** Splits [from, end) into `parts` consecutive ranges whose lengths differ by at most one. */
export function splitRange(from: number, end: number, parts: number): readonly Range[] {
  const cut = (i: number) => from + Math.floor(((end - from) * i) / parts)
  return Array.from({ length: parts }, (_, i) => ({ from: cut(i), end: cut(i + 1) }))
}

/** Splits `items` into `parts` consecutive slices whose lengths differ by at most one. */
export function splitItems<T>(items: readonly T[], parts: number): readonly (readonly T[])[] {
  return splitRange(0, items.length, parts).map((range) => items.slice(range.from, range.end))
}
