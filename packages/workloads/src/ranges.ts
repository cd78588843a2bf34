import { InputWriter } from './wire.ts'

/** Splits [from, end) into `parts` consecutive half-open ranges whose lengths differ by at most one. */
export function splitRange(from: number, end: number, parts: number): { from: number; end: number }[] {
  const cut = (i: number) => from + Math.floor(((end - from) * i) / parts)
  return Array.from({ length: parts }, (_, i) => ({ from: cut(i), end: cut(i + 1) }))
}

/** Splits [from, end) like `splitRange`, and encodes each range as the input of a task. */
export function rangeInputs(from: number, end: number, parts: number): Uint8Array[] {
  return splitRange(from, end, parts).map((range) =>
    new InputWriter().u64(range.from).u64(range.end).finish(),
  )
}

/** Splits `items` into `parts` consecutive slices whose lengths differ by at most one. */
export function splitItems<T>(items: readonly T[], parts: number): readonly (readonly T[])[] {
  return splitRange(0, items.length, parts).map((range) => items.slice(range.from, range.end))
}
