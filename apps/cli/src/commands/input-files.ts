import { globSync, readdirSync, type Stats, statSync } from 'node:fs'
import { join, parse, sep } from 'node:path'
import { hindranceText } from '@askee/core'
import { usageError } from '../exit.ts'
import { printable } from '../terminal/output.ts'
import { cannotRead } from './files.ts'

const WILDCARD = /[*?[]|[@!+]\(/
/** An innermost `{a,b}` or `{1..9}`. */
const BRACES = /\{(?:([^{}]*,[^{}]*)|(\d{1,6})\.\.(\d{1,6}))\}/
const SEPARATORS = sep === '/' ? '/' : /[/\\]/

/**
 * The files that names and quoted patterns stand for, in the order given; the matches of a pattern are sorted.
 * A name that exists stands for itself, whatever characters it has, because the shell may have expanded it already.
 * @param onFolder called for each folder among them; by default a folder is an error
 * @throws AskeeError `cli/usage` for a missing file, an unreadable folder, or a pattern that matches nothing
 */
export async function expandInputs(
  names: readonly string[],
  onFolder: (path: string) => void = refuseFolder,
): Promise<string[]> {
  const files: string[] = []
  for (const name of names) {
    for (const path of statOf(name) === undefined
      ? [...new Set(expandBraces(name))].flatMap(matchesOf)
      : [name]) {
      // A broken link stays in the list: reading it reports that its data is missing.
      if (statOf(path)?.isDirectory() === true) onFolder(path)
      else files.push(path)
    }
  }
  return files
}

/** Follows links. Undefined for a path that is missing or cannot be reached. */
export function statOf(path: string): Stats | undefined {
  try {
    return statSync(path)
  } catch {
    return undefined
  }
}

function refuseFolder(path: string): never {
  throw cannotRead(path, { code: 'EISDIR' })
}

function expandBraces(pattern: string): string[] {
  const found = BRACES.exec(pattern)
  if (found === null) return [pattern]
  const [whole, list, first = '', last = ''] = found
  const [before, after] = [pattern.slice(0, found.index), pattern.slice(found.index + whole.length)]
  return (list?.split(',') ?? range(first, last)).flatMap((item) => expandBraces(before + item + after))
}

function range(first: string, last: string): string[] {
  const width = /^0\d/.test(first) || /^0\d/.test(last) ? Math.max(first.length, last.length) : 0
  const [from, to] = [Number(first), Number(last)]
  return Array.from({ length: Math.abs(to - from) + 1 }, (_, i) =>
    String(from < to ? from + i : from - i).padStart(width, '0'),
  )
}

/** Matches one path segment at a time: given a whole pattern, `fs.glob` skips linked and unreadable folders. */
function matchesOf(pattern: string): string[] {
  if (!WILDCARD.test(pattern)) {
    try {
      statSync(pattern)
      return [pattern]
    } catch (error) {
      throw cannotRead(pattern, error)
    }
  }
  const { root } = parse(pattern)
  let paths = [root || '.']
  for (const segment of pattern.slice(root.length).split(SEPARATORS)) {
    const folders = paths.filter((path) => statOf(path)?.isDirectory() === true)
    paths = folders.flatMap((folder) => childrenOf(folder, segment))
  }
  if (paths.length === 0) throw usageError(`no file matches ${printable(pattern)}`)
  return [...new Set(paths)].sort()
}

function childrenOf(folder: string, segment: string): string[] {
  const literal = join(folder, segment)
  // A folder called `run [1]` is meant literally.
  if (statOf(literal) !== undefined) return [literal]
  const entries = entriesOf(folder)
  if (!WILDCARD.test(segment)) return entries.includes(segment) ? [literal] : []
  return globSync(segment, { cwd: folder }).map((name) => join(folder, name))
}

/** The names in a folder. @throws AskeeError `cli/usage` */
export function entriesOf(folder: string): string[] {
  try {
    return readdirSync(folder)
  } catch (error) {
    throw usageError(`cannot read the folder ${printable(folder)}: ${hindranceText(error)}`)
  }
}
