/** Repeats a task's listing on this computer. Its pattern comes from a volunteer, so the work is bounded. */
import { type Dirent, readdirSync } from 'node:fs'
import { join, posix } from 'node:path'
import { orUndefined } from '@askee/core'

/** How many entries one search examines. */
const MAX_ENTRIES = 10_000
/** Matches one element of a pattern: a set such as `[!a-c]`, or a single character. */
const ELEMENT = /\[!?\]?[^\]]*\]|./gsu

export class LocalListings {
  readonly #mayEnter: (path: string) => boolean
  readonly #entries = new Map<string, readonly Dirent[]>()

  /** @param mayEnter whether a path may be returned or listed */
  constructor(mayEnter: (path: string) => boolean) {
    this.#mayEnter = mayEnter
  }

  /** Yields the relative paths that match a pattern of Python's `glob`. It skips hidden names and empty folders, and follows no link. */
  *find(folder: string, pattern: string): Generator<string> {
    const segments = pattern.split('/')
    const pending: [path: string, segment: number][] = [['.', 0]]
    let budget = MAX_ENTRIES
    for (const [path, at] of pending) {
      const segment = segments[at] ?? ''
      const [isDeep, isLast] = [segment === '**', at === segments.length - 1]
      const elements = segment.match(ELEMENT) ?? []
      if (isDeep && !isLast) pending.push([path, at + 1])
      for (const entry of this.#list(join(folder, path))) {
        if (budget-- === 0) return
        if (!matches(elements, [...entry.name])) continue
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

/** Whether a pattern of Python's `glob` matches a name in the folder at which it starts. */
export function matchesName(pattern: string, name: string): boolean {
  const [segment = '', ...deeper] = pattern.replace(/^(?:\*\*\/)+/, '').split('/')
  return deeper.length === 0 && matches(segment.match(ELEMENT) ?? [], [...name])
}

/** Unlike a regular expression, this never takes exponential time, because it returns only to the last `*`. */
function matches(elements: readonly string[], name: readonly string[]): boolean {
  let [element, character, star, afterStar] = [0, 0, -1, 0]
  while (character < name.length) {
    if (elements[element] === '*') [star, afterStar] = [element++, character]
    else if (accepts(elements[element], name[character] ?? ''))
      [element, character] = [element + 1, character + 1]
    else if (star < 0) return false
    else [element, character] = [star + 1, ++afterStar]
  }
  return elements.slice(element).every((rest) => rest === '*')
}

function accepts(element: string | undefined, character: string): boolean {
  if (element === '?' || element === character) return true
  const [, negation, set] = /^\[(!?)(.+)\]$/su.exec(element ?? '') ?? []
  if (set === undefined) return false
  const isInSet = set
    .matchAll(/(.)(?:-(.))?/gsu)
    .some(([, low = '', high = low]) => low <= character && character <= high)
  return isInSet === (negation === '')
}
