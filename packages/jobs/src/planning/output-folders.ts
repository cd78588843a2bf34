/**
 * Finds the local folders into which a program probably writes, so that its tasks have them, without their content. Volunteers
 * learn no new name: a folder counts only if the program, its arguments or its small files mention it.
 */
import { type Dirent, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { orUndefined } from '@askee/core'
import { KIB } from '@askee/core/units'
import { tryStat } from '../inputs/files.ts'
import { isOutputFolder } from '../results/record.ts'

/** A folder with files may be an input that was forgotten, so it counts only with such a name. */
const OUTPUT_NAME =
  /(?:^|[_.-])(?:out|(?:output|result|fig|figure|plot|table|log|report|checkpoint|chain)s?)\d*(?:[_.-]|$)/i
/** The limits keep the search fast beside a large tree. */
const [MAX_CANDIDATES, MAX_DEPTH, MAX_SEARCHED_FILES, MAX_FILE_BYTES] = [200, 4, 100, 256 * KIB]

export interface Mentions {
  readonly texts: readonly Uint8Array[]
  /** The local paths of sent files. */
  readonly files: readonly string[]
}

/** @param skips whether tasks must not get a local folder */
export function findOutputFolders(
  root: string,
  mentions: Mentions,
  skips: (path: string) => boolean,
): string[] {
  let texts: Buffer[] | undefined
  let budget = MAX_CANDIDATES
  const isMentioned = (name: string): boolean => {
    texts ??= readTexts(mentions)
    return budget-- > 0 && texts.some((text) => hasName(text, name))
  }
  const search = (parts: readonly string[]): string[] =>
    listVisible(join(root, ...parts)).flatMap((entry) => {
      const path = [...parts, entry.name]
      const local = join(root, ...path)
      const isFolder = entry.isDirectory() || (entry.isSymbolicLink() && tryStat(local)?.isDirectory())
      if (
        !isFolder ||
        entry.name.includes('\\') ||
        !isMentioned(entry.name) ||
        skips(local) ||
        isOutputFolder(local)
      )
        return []
      const below = path.length < MAX_DEPTH ? search(path) : []
      const isOutput = path.some((name) => OUTPUT_NAME.test(name)) || listVisible(local).length === 0
      return isOutput && below.length === 0 ? path.join('/') : below
    })
  return search([])
}

function listVisible(folder: string): Dirent[] {
  const entries = orUndefined(() => readdirSync(folder, { withFileTypes: true })) ?? []
  return entries.filter(({ name }) => !name.startsWith('.'))
}

function readTexts({ texts, files }: Mentions): Buffer[] {
  const isSmall = (path: string): boolean => {
    const found = tryStat(path)
    return found?.isFile() === true && found.size <= MAX_FILE_BYTES
  }
  const read = files.values().filter(isSmall).take(MAX_SEARCHED_FILES)
  return [
    ...texts.map(({ buffer, byteOffset, byteLength }) => Buffer.from(buffer, byteOffset, byteLength)),
    ...read.flatMap((path) => orUndefined(() => [readFileSync(path)]) ?? []),
  ]
}

/** Rust and Go store their strings without separators, so a name before a slash may follow any text. */
function hasName(text: Buffer, name: string): boolean {
  const length = Buffer.byteLength(name)
  for (let at = text.indexOf(name); at >= 0; at = text.indexOf(name, at + 1)) {
    const [before, after] = [
      text.toString('latin1', at - 1, at),
      text.toString('latin1', at + length, at + length + 1),
    ]
    if (after === '/' || !/\w/.test(before + after)) return true
  }
  return false
}
