/** Repeats a task's listing on this computer. Its pattern comes from a volunteer, so the work is bounded. */
import { type Dirent, readdirSync } from 'node:fs'
import { join, posix } from 'node:path'
import { getOrInsert, orUndefined } from '@askee/core'

/** How many entries the searches for one report examine together. */
const MAX_ENTRIES = 1_000_000
/** Matches one element of a pattern: a set such as `[!a-c]`, or a single character. */
const ELEMENT = /\[!?\]?[^\]]*\]|./gsu

/** `*`, or the test of a single character. */
type Element = '*' | ((character: string) => boolean)

export class LocalListings {
  readonly #mayEnter: (path: string) => boolean
  readonly #entries = new Map<string, readonly Dirent[]>()
  #budget = MAX_ENTRIES

  /** @param mayEnter whether a path may be returned or listed */
  constructor(mayEnter: (path: string) => boolean) {
    this.#mayEnter = mayEnter
  }

  /** Whether the last search has ended early, as all others do until `renewBudget`. */
  get isExhausted(): boolean {
    return this.#budget < 0
  }

  renewBudget(): void {
    this.#budget = MAX_ENTRIES
  }

  /** Yields the relative paths that match a pattern of Python's `glob`. It skips hidden names and empty folders, and follows no link. */
  *find(folder: string, pattern: string): Generator<string> {
    const segments = pattern.split('/')
    const parsed = segments.map(parseSegment)
    const pending: [path: string, segment: number][] = [['.', 0]]
    for (const [path, at] of pending) {
      if (this.isExhausted) return
      const [isDeep, isLast] = [segments[at] === '**', at === segments.length - 1]
      if (isDeep && !isLast) pending.push([path, at + 1])
      for (const entry of this.#list(join(folder, path))) {
        if (--this.#budget < 0) return
        if (!matches(parsed[at] ?? [], [...entry.name])) continue
        const [child, local] = [posix.join(path, entry.name), join(folder, path, entry.name)]
        if (!this.#mayEnter(local) || (entry.isDirectory() && this.#list(local).length === 0)) continue
        if (isLast) yield child
        if (entry.isDirectory() && (isDeep || !isLast)) pending.push([child, isDeep ? at : at + 1])
      }
    }
  }

  #list(folder: string): readonly Dirent[] {
    const entries =
      this.#entries.get(folder) ??
      (orUndefined(() => readdirSync(folder, { withFileTypes: true })) ?? [])
        .filter(({ name }) => !name.startsWith('.') && name !== '__pycache__')
        .sort((a, b) => (a.name < b.name ? -1 : 1))
    this.#entries.set(folder, entries)
    return entries
  }
}

/** Returns a test of whether a pattern of Python's `glob` matches a relative path. It never backtracks. */
export function createPathMatcher(pattern: string): (path: string) => boolean {
  // A repeated `**` matches nothing more, but would cost time.
  const segments = pattern
    .split('/')
    .filter((segment, at, all) => segment !== '**' || all[at - 1] !== '**')
    .map((segment) => (segment === '**' ? undefined : parseSegment(segment)))
  return (path) => {
    const names = path.split('/').map((name) => [...name])
    /** The numbers of leading names that the segments so far can match, in ascending order. */
    let counts = [0]
    for (const segment of segments) {
      const [least] = counts
      if (least === undefined) return false
      counts = segment
        ? counts.flatMap((at) => (at < names.length && matches(segment, names[at] ?? []) ? at + 1 : []))
        : [...names.keys(), names.length].slice(least)
    }
    return counts.includes(names.length)
  }
}

/** Unlike a regular expression, this never takes exponential time, because it returns only to the last `*`. */
function matches(elements: readonly Element[], name: readonly string[]): boolean {
  let [element, character, star, afterStar] = [0, 0, -1, 0]
  while (character < name.length) {
    const accepts = elements[element]
    if (accepts === '*') [star, afterStar] = [element++, character]
    else if (accepts?.(name[character] ?? '')) [element, character] = [element + 1, character + 1]
    else if (star < 0) return false
    else [element, character] = [star + 1, ++afterStar]
  }
  return elements.slice(element).every((rest) => rest === '*')
}

function parseSegment(segment: string): Element[] {
  return (segment.replace(/\*+/g, '*').match(ELEMENT) ?? []).map((element): Element => {
    if (element === '*') return element
    const [, negation, set] = /^\[(!?)(.+)\]$/su.exec(element) ?? []
    if (set === undefined) return (character) => element === '?' || element === character
    const ranges = [...set.matchAll(/(.)(?:-(.))?/gsu)]
    // A set may have hundreds of ranges, so each character is looked up once.
    const verdicts = new Map<string, boolean>()
    const isInSet = (character: string): boolean =>
      ranges.some(([, low = '', high = low]) => low <= character && character <= high)
    return (character) => getOrInsert(verdicts, character, () => isInSet(character)) === (negation === '')
  })
}
