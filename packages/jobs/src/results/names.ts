import { createHash } from 'node:crypto'
import { existsSync, rmSync, writeFileSync } from 'node:fs'
import { basename, dirname, join, relative, resolve, sep } from 'node:path'
import { systemRandom, toHex } from '@askee/core'
import { tryStat } from '../inputs/files.ts'
import { existingResultPaths, RESULT_SUFFIXES } from './outputs.ts'
import type { RunRecordEntry } from './record.ts'

/** Maximum length of one segment of a result name: the file system's 255 bytes, minus the longest suffix. */
const MAX_SEGMENT_BYTES = 255 - Math.max(...RESULT_SUFFIXES.map((suffix) => suffix.length))

export interface ResultNamingInput {
  /** The absolute path of the input. */
  readonly path: string
  readonly sourceDigest?: string
  /** For a task of a table: the record's `row`, and the absolute path of its input file. */
  readonly row?: { readonly id: string; readonly input: string | null } | undefined
  /** Whether a record entry has the same program, arguments and input content as this task. */
  readonly isTaskOf: (entry: RunRecordEntry) => boolean
}

export interface ResultName {
  readonly name: string
  /** The result's default name. Set only if another input has that name or the file system refuses it. */
  readonly insteadOf?: string | undefined
  /** The path of the other input whose result has the name `insteadOf`, if known. */
  readonly owner?: string | undefined
}

/**
 * Assigns a result name to each input, in the order of `inputs`. An input keeps the name that an earlier run gave its result.
 * The name of a new input is its path relative to a base folder. The base is the one that earlier runs used for the input's
 * folder, or else the common parent of all inputs. No two names collide on this file system.
 * @param directory the real path of the output folder
 */
export function assignResultNames(
  inputs: readonly ResultNamingInput[],
  directory: string,
  entries: ReadonlyMap<string, RunRecordEntry>,
  rules: FileNameRules,
): ResultName[] {
  const table = new NameTable(directory, entries, rules)
  const common = commonParentFolder(inputs.map(({ path }) => path))
  const names = inputs.map((input) => table.recordedRow(input))
  const fill = (find: (input: ResultNamingInput) => ResultName | undefined): void => {
    for (const [i, input] of inputs.entries()) names[i] ??= find(input)
  }
  fill(({ path }) => table.recorded(path))
  // The same file under another path, or the same content after the file or the output folder was moved.
  fill(({ path, sourceDigest, isTaskOf }) =>
    table.adopt(path, (entry, source) => {
      const [old, now] = [source && tryStat(source), tryStat(path)]
      if (old) return old.ino === now?.ino && old.dev === now.dev
      return isTaskOf(entry) || (sourceDigest !== undefined && entry.sourceDigest === sourceDigest)
    }),
  )
  // The recorded input is gone, or none was recorded: the longest matching name is the best evidence.
  fill(({ path }) => table.adopt(path, (_, source) => source === undefined || !existsSync(source)))
  fill((input) => table.create(input, common))
  return (names as ResultName[]).map((one) =>
    one.insteadOf === undefined ? one : { ...one, owner: table.ownerOf(one.insteadOf) },
  )
}

/** The deepest folder that contains all of the absolute paths. */
export function commonParentFolder(paths: readonly string[]): string {
  let common = dirname(paths[0] ?? '')
  for (const path of paths)
    while (!path.startsWith(join(common, sep)) && dirname(common) !== common) common = dirname(common)
  return common
}

/** The names that are in use in an output folder. */
class NameTable {
  readonly #rules: FileNameRules
  /** The entries of earlier runs that have not yet been matched to an input of this run, by normalized result name. */
  readonly #unclaimed = new Map<string, { name: string; entry: RunRecordEntry; source: string | undefined }>()
  readonly #bySource = new Map<string, ResultName>()
  /** Normalized result names by `row`, or for entries without one by `sourceDigest` and the input's path. */
  readonly #byRow = new Map<string, string>()
  /** The input path of each result, by normalized name. */
  readonly #sources = new Map<string, string>()
  /** The normalized paths that results occupy in the output folder. `#folders` has their parent folders. */
  readonly #results = new Set<string>()
  readonly #folders = new Set<string>()
  /** Maps each input folder to its base folder. A result's name is the input's path relative to that base folder. */
  readonly #bases = new Map<string, string>()
  /** The input folders whose subfolder structure is mirrored in the output folder. */
  readonly #trees = new Set<string>()

  constructor(directory: string, entries: ReadonlyMap<string, RunRecordEntry>, rules: FileNameRules) {
    this.#rules = rules
    // If several names collide on this file system, the files belong to the entry that was written last.
    const owners = new Map([...entries].map((pair) => [this.#fold(pair[0]), pair]))
    for (const [folded, [name, entry]] of owners) {
      const source = entry.source === undefined ? undefined : resolve(directory, entry.source)
      this.#unclaimed.set(folded, { name, entry, source })
      // Deleting all files of a result frees its name.
      if (entry.failure === undefined || existingResultPaths(directory, name).length > 0) this.#reserve(name)
      if (source === undefined) continue
      this.#bySource.set(source, { name, insteadOf: entry.insteadOf })
      this.#sources.set(folded, source)
      if (entry.row !== undefined) this.#byRow.set(entry.row, folded)
      else {
        // The label follows one of the commas in the source, or is all of it.
        const inputs = [...source.matchAll(/,/g)].map(({ index }) => source.slice(0, index))
        for (const input of ['', ...inputs]) this.#byRow.set(entry.sourceDigest + input, folded)
      }
      if (!source.endsWith(sep + name)) continue
      const base = dirname(`${source.slice(0, -name.length)}x`)
      this.#bases.set(dirname(source), base)
      if (name.includes(sep)) this.#trees.add(base)
    }
  }

  recordedRow({ path, row, sourceDigest }: ResultNamingInput): ResultName | undefined {
    if (row === undefined) return undefined
    const folded = this.#byRow.get(row.id) ?? this.#byRow.get(sourceDigest + (row.input ?? ''))
    const found = this.#unclaimed.get(folded ?? '')
    return found && this.#claim(path, found.name, found.entry.insteadOf)
  }

  recorded(path: string): ResultName | undefined {
    const found = this.#bySource.get(path)
    if (found === undefined || !this.#unclaimed.has(this.#fold(found.name))) return undefined
    return this.#claim(path, found.name, found.insteadOf)
  }

  ownerOf(name: string): string | undefined {
    return this.#sources.get(this.#fold(name))
  }

  /**
   * Gives the input at `path` a result name from an earlier run: the longest name with which `path` ends, which no other input
   * of this run has taken, and whose record entry `isSame` accepts.
   */
  adopt(
    path: string,
    isSame: (entry: RunRecordEntry, source: string | undefined) => boolean,
  ): ResultName | undefined {
    if (this.#unclaimed.size === 0) return undefined
    for (const tail of pathSuffixes(path).reverse()) {
      const found =
        this.#unclaimed.get(this.#fold(tail)) ?? this.#unclaimed.get(this.#fold(this.#legal(tail)))
      if (found !== undefined && isSame(found.entry, found.source))
        return this.#claim(path, found.name, found.entry.insteadOf)
    }
    return undefined
  }

  create({ path, row }: ResultNamingInput, common: string): ResultName {
    const defaultName = relative(this.#baseOf(path) ?? common, path)
    const name = this.#legal(defaultName)
    if (this.#isFree(name)) return this.#claim(path, name, name === defaultName ? undefined : defaultName)
    if (row !== undefined)
      return this.#claim(path, this.#legal(`${basename(path)}~${shortDigest(row.id)}`), defaultName)
    // Add one more parent folder to distinguish inputs with the same name. If that is taken too, add a digest.
    const longer = pathSuffixes(path).find((tail) => tail.length > defaultName.length)
    const other = [longer && this.#legal(longer)].find(
      (one) => one && !defaultName.includes(sep) && this.#isFree(one),
    )
    return this.#claim(path, other ?? this.#legal(`${basename(path)}~${shortDigest(path)}`), defaultName)
  }

  #baseOf(path: string): string | undefined {
    const base = this.#bases.get(dirname(path))
    if (base !== undefined) return base
    for (let folder = dirname(path); folder !== dirname(folder); folder = dirname(folder))
      if (this.#trees.has(folder)) return folder
    return undefined
  }

  #claim(path: string, name: string, insteadOf: string | undefined): ResultName {
    this.#sources.set(this.#fold(name), path)
    this.#unclaimed.delete(this.#fold(name))
    this.#reserve(name)
    return { name, insteadOf }
  }

  #reserve(name: string): void {
    const folded = this.#fold(name)
    for (const suffix of RESULT_SUFFIXES) this.#results.add(folded + suffix)
    for (const folder of parentFolders(folded)) this.#folders.add(folder)
  }

  #isFree(name: string): boolean {
    const folded = this.#fold(name)
    return (
      RESULT_SUFFIXES.every(
        (suffix) => !this.#results.has(folded + suffix) && !this.#folders.has(folded + suffix),
      ) && parentFolders(folded).every((folder) => !this.#results.has(folder))
    )
  }

  #fold(name: string): string {
    return normalizeFileName(name, this.#rules)
  }

  #legal(name: string): string {
    return name
      .split(sep)
      .map((segment) => shorten(escapeReservedCharacters(segment, this.#rules)))
      .join(sep)
  }
}

/** Returns the suffixes of a path. For `/a/b/c` they are `c`, `b/c` and `a/b/c`. */
function pathSuffixes(path: string): string[] {
  const segments = path.split(sep).slice(1)
  return segments.map((_, i) => segments.slice(-1 - i).join(sep))
}

/** Returns the parent folders of a name. For `a/b/c` they are `a` and `a/b`. */
function parentFolders(name: string): string[] {
  const segments = name.split(sep)
  return segments.slice(1).map((_, i) => segments.slice(0, i + 1).join(sep))
}

function shorten(segment: string): string {
  const bytes = Buffer.from(segment)
  if (bytes.byteLength <= MAX_SEGMENT_BYTES) return segment
  const digest = `~${shortDigest(segment)}`
  // Streaming leaves out a character that the cut splits.
  return (
    new TextDecoder().decode(bytes.subarray(0, MAX_SEGMENT_BYTES - digest.length), { stream: true }) + digest
  )
}

function shortDigest(text: string): string {
  return createHash('sha256').update(text).digest('hex').slice(0, 12)
}

/** How a file system compares and restricts file names. */
export interface FileNameRules {
  readonly ignoresCase: boolean
  /** Whether the file system treats the composed and decomposed Unicode forms of a letter such as é as the same name. */
  readonly normalizesUnicode: boolean
  /** Whether the file system refuses the characters and names that Windows reserves, as FAT, exFAT, NTFS and SMB shares do. */
  readonly hasReservedNames: boolean
}

/** Detects a folder's naming rules by creating test files, because the rules depend on the disk, not on the OS. */
export function probeNameRules(directory: string): FileNameRules {
  const stem = join(directory, `.askee-probe-${toHex(systemRandom.bytes(16))}`)
  const finds = (written: string, read: string): boolean => {
    try {
      writeFileSync(stem + written, '')
    } catch {
      return false
    }
    const isFound = existsSync(stem + read)
    rmSync(stem + written)
    return isFound
  }
  return {
    ignoresCase: finds('A', 'a'),
    normalizesUnicode: finds('\u00e9', 'e\u0301'),
    hasReservedNames: !finds('?', '?'),
  }
}

/** Normalizes a name, so that two names are equal if the file system treats them as the same file. */
function normalizeFileName(name: string, { ignoresCase, normalizesUnicode }: FileNameRules): string {
  const cased = ignoresCase ? name.toUpperCase().toLowerCase() : name
  return normalizesUnicode ? cased.normalize('NFC') : cased
}

/**
 * Matches what Windows refuses in a file name: reserved characters, a final dot or space, and the first letter of a device
 * name such as `aux.txt`.
 */
const RESERVED = /[<>:"\\|?*\p{Cc}]|[. ]$|^(?=(?:con|prn|aux|nul|com\d|lpt\d)(?:\.|$))./giu

/** Percent-encodes the characters of a path segment that the file system refuses: `:` becomes `%3A`. */
function escapeReservedCharacters(segment: string, { hasReservedNames }: FileNameRules): string {
  if (!hasReservedNames) return segment
  return segment.replace(
    RESERVED,
    (found) => `%${found.charCodeAt(0).toString(16).toUpperCase().padStart(2, '0')}`,
  )
}
