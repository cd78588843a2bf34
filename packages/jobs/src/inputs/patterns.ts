import { globSync, readdirSync, statSync } from 'node:fs'
import { basename, dirname, join, parse, sep } from 'node:path'
import { fileErrorReason } from '@askee/core'
import { escapeTerminalText } from '@askee/core/text'
import { createUnreadableFileError, usageError } from '../errors.ts'
import { fromRoot, tryStat } from './files.ts'

const WILDCARD = /[*?[]|[@!+]\(/
/** Matches an innermost brace expansion: `{a,b}`, `{1..9}` or `{a..z}`. A range may have a step: `{0..8..2}`. */
const BRACES = /\{(?:([^{}]*,[^{}]*)|(-?\d{1,6}\.\.-?\d{1,6}|[a-z]\.\.[a-z])(?:\.\.-?(\d{1,6}))?)\}/i
const SEPARATORS = sep === '/' ? '/' : /[/\\]/

/**
 * Expands file names and glob patterns to paths, in argument order. The matches of each pattern are sorted. An existing
 * path is taken literally, because the shell may have expanded it already.
 * @param onFolder called for each folder that is found; by default a folder is an error
 * @param root the folder at which relative names start. Its own name is never a pattern
 * @throws AskeeError `cli/usage` for a missing file, or a pattern that matches nothing
 */
export async function expandInputs(
  names: readonly string[],
  onFolder: (path: string) => void = refuseFolder,
  root = '.',
): Promise<string[]> {
  const files: string[] = []
  for (const name of names) {
    const literal = fromRoot(root, name)
    for (const path of tryStat(literal) === undefined && name !== '/dev/stdin'
      ? expandPattern(name, root)
      : [literal]) {
      // A broken link stays in the list: reading it reports that its data is missing.
      if (tryStat(path)?.isDirectory() === true) onFolder(path)
      else files.push(path)
    }
  }
  return files
}

/** What the user has spelled out, as opposed to what a wildcard has found. */
export interface NamedPaths {
  readonly named: readonly string[]
  /** The folders in which the first wildcard of each pattern searches. */
  readonly searched: readonly string[]
}

/** Separates names from patterns, as `expandInputs` does. `{a,b}.csv` names two files. */
export function listNamedPaths(names: readonly string[], root = '.'): NamedPaths {
  const exists = (name: string): boolean => tryStat(fromRoot(root, name)) !== undefined
  const [named, searched]: [string[], string[]] = [[], []]
  for (const name of names.flatMap((one) => (exists(one) ? one : expandBraces(one)))) {
    const wildcard = exists(name) ? -1 : name.search(WILDCARD)
    if (wildcard < 0) named.push(fromRoot(root, name))
    else searched.push(fromRoot(root, dirname(`${name.slice(0, wildcard)}*`)))
  }
  return { named, searched }
}

function refuseFolder(path: string): never {
  throw createUnreadableFileError(path, { code: 'EISDIR' })
}

/** Returns a pattern's matches, and throws if it has none, or if one alternative, such as `b` in `{a,b}`, has none. */
function expandPattern(pattern: string, root: string): string[] {
  if (!WILDCARD.test(pattern) && !BRACES.test(pattern)) {
    try {
      statSync(fromRoot(root, pattern))
    } catch (error) {
      throw createUnreadableFileError(pattern, error)
    }
  }
  const alternatives = [...new Set(expandBraces(pattern))]
  const matches = alternatives.map((one) => matchesOf(one, root))
  const unmatched = alternatives.filter((_, i) => matches[i]?.length === 0)
  if (unmatched.length === alternatives.length)
    throw usageError(`no file matches ${escapeTerminalText(pattern)}`)
  if (unmatched.length > 0) {
    const names = unmatched.slice(0, 10).map(escapeTerminalText).join(', ')
    const more = unmatched.length > 10 ? ` and ${unmatched.length - 10} more` : ''
    throw usageError(`no file matches ${names}${more}. Correct the pattern, or leave that alternative out`)
  }
  return matches.flat()
}

function expandBraces(pattern: string): string[] {
  const found = BRACES.exec(pattern)
  if (found === null) return [pattern]
  const [whole, list, ends = '', step] = found
  const [before, after] = [pattern.slice(0, found.index), pattern.slice(found.index + whole.length)]
  return (list?.split(',') ?? range(ends, Number(step) || 1)).flatMap((item) =>
    expandBraces(before + item + after),
  )
}

function range(ends: string, step: number): string[] {
  const [first = '', last = ''] = ends.split('..')
  const isLetters = Number.isNaN(Number(first))
  const width = /^0\d/.test(first) || /^0\d/.test(last) ? Math.max(first.length, last.length) : 0
  const [from, to] = isLetters ? [first.charCodeAt(0), last.charCodeAt(0)] : [Number(first), Number(last)]
  return Array.from({ length: Math.floor(Math.abs(to - from) / step) + 1 }, (_, i) => {
    const value = from + (from < to ? i : -i) * step
    return isLetters ? String.fromCharCode(value) : String(value).padStart(width, '0')
  })
}

/** Expands a glob one path segment at a time. Given the whole pattern, `fs.glob` silently skips linked and unreadable folders. */
function matchesOf(pattern: string, base: string): string[] {
  if (!WILDCARD.test(pattern)) return [fromRoot(base, pattern)].filter(tryStat)
  const { root } = parse(pattern)
  let paths = [root || base]
  for (const segment of pattern.slice(root.length).split(SEPARATORS))
    paths = paths.filter((path) => isSearchable(path)).flatMap((folder) => childrenOf(folder, segment))
  return [...new Set(paths)].sort()
}

function isSearchable(path: string): boolean {
  const found = tryStat(path)
  // Node replaces the bytes of other encodings, and then finds nothing under that name.
  if (found === undefined && path.includes('\u{fffd}'))
    throw createUnreadableFileError(path, { code: 'ENOENT' })
  return found?.isDirectory() === true
}

function childrenOf(folder: string, segment: string): string[] {
  const literal = join(folder, segment)
  // A folder called `run [1]` is meant literally.
  if (tryStat(literal) !== undefined) return [literal]
  let entries: string[]
  try {
    entries = readdirSync(folder)
  } catch (error) {
    // Only root can read this folder, which every disk has.
    if (basename(folder) === 'lost+found') return []
    throw usageError(
      `the folder ${escapeTerminalText(folder)} may hold inputs, but cannot be read: ${fileErrorReason(error)}`,
    )
  }
  if (!WILDCARD.test(segment)) return entries.includes(segment) ? [literal] : []
  return globSync(segment, { cwd: folder }).map((name) => join(folder, name))
}
