/** Finds a record below the top of a folder or archive, as RO-Crate allows, and as zipping a folder leaves it. */
import { existsSync, readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { escapeTerminalText } from '@askee/core/text'
import { invalidRecord } from '../bytes.ts'
import { HEADER_PATH, indexPath, SIGNATURE_PATH } from '../format/paths.ts'
import { openFile } from './disk.ts'
import { isSystemName } from './unlisted.ts'

const MAX_DEPTH = 4
/** How many of several folders are searched, and how many finds a message names. */
const MAX_SEARCHED = 10
const ARCHIVE = /\.(?:zip|tar|tgz|tar\.\w+|7z|rar)$/i

/** The names directly in one folder. */
export interface Level {
  readonly files: readonly string[]
  readonly folders: readonly string[]
}

export async function listFolderLevel(path: string): Promise<Level> {
  const entries = readdirSync(path, { withFileTypes: true })
  const namesOf = (isFolder: boolean): string[] =>
    entries.filter((entry) => entry.isDirectory() === isFolder).map(({ name }) => name)
  return { files: namesOf(false), folders: namesOf(true) }
}

export async function listArchiveLevel(
  entries: AsyncIterable<{ readonly path: string }>,
  folder: string,
): Promise<Level> {
  const [files, folders] = [[] as string[], new Set<string>()]
  for await (const { path } of entries) {
    if (!path.startsWith(folder)) continue
    const end = path.indexOf('/', folder.length)
    if (end < 0) files.push(path.slice(folder.length))
    else folders.add(path.slice(folder.length, end))
  }
  return { files, folders: [...folders] }
}

type LevelReader = (folder: string) => Promise<Level>

/** The records and archives in a place that is no record itself. */
interface Candidates {
  readonly records: readonly string[]
  readonly archives: readonly string[]
}

/**
 * Returns the folder with the record's header, with a final slash, or an empty text for the top.
 * @throws AskeeError `record/invalid`, which names any records and archives inside
 */
export async function findRoot(list: LevelReader, container: 'archive' | 'folder'): Promise<string> {
  const found = await search(list)
  if (typeof found === 'string') return found
  throw invalidRecord(describeMissingRecord(container, found))
}

/** Whether a path is probably meant as a record, even as a damaged or wrapped one. It reads very little. */
export async function resemblesRecord(path: string): Promise<boolean> {
  try {
    const stats = statSync(path)
    if (stats.isFile()) return String(await openFile(path, stats.size).read(0, 2)) === 'PK'
    // Other programs have a record.json too.
    if (existsSync(join(path, SIGNATURE_PATH))) return true
    const found = await search((folder) => listFolderLevel(join(path, folder)))
    const folders = typeof found === 'string' ? [found] : found.records
    if (folders.some((folder) => existsSync(join(path, folder, indexPath(0))))) return true
    return typeof found !== 'string' && found.archives.some((name) => name.endsWith('.crate.zip'))
  } catch {
    return false
  }
}

/** Enters only a folder that has no other beside it, because a reader could mistake the other's files for the verified ones. */
async function search(list: LevelReader): Promise<string | Candidates> {
  const archives: string[] = []
  let [root, folders] = ['', [] as string[]]
  for (let depth = 0; depth <= MAX_DEPTH; depth++) {
    const level = await list(root)
    if (level.files.includes(HEADER_PATH)) return root
    const toPaths = (names: readonly string[]): string[] =>
      names.filter((name) => !isSystemName(name)).map((name) => root + name)
    for (const path of toPaths(level.files)) if (ARCHIVE.test(path)) archives.push(path)
    folders = toPaths(level.folders).sort()
    if (folders.length !== 1) break
    root = `${folders[0]}/`
  }
  const records: string[] = []
  for (const folder of folders.slice(0, MAX_SEARCHED)) {
    // A folder that cannot be read is no record to suggest.
    const level = await list(`${folder}/`).catch(() => undefined)
    if (level?.files.includes(HEADER_PATH)) records.push(folder)
  }
  return { records, archives: archives.sort() }
}

function describeMissingRecord(container: 'archive' | 'folder', { records, archives }: Candidates): string {
  const found = [...records, ...archives]
  if (found.length === 0) return `this is not a complete record: it has no ${HEADER_PATH}`
  const names = found
    .slice(0, MAX_SEARCHED)
    .map((path) => escapeTerminalText(JSON.stringify(path.slice(0, 200))))
  const more = found.length > MAX_SEARCHED ? ` and ${found.length - MAX_SEARCHED} more` : ''
  const step = container === 'archive' ? 'Unpack this archive, and name' : 'Name'
  const unpack = archives.some((path) => !/\.zip$/i.test(path))
    ? '. Unpack it first if it is no ZIP file'
    : ''
  return `this ${container} has no ${HEADER_PATH}, but it holds ${names.join(', ')}${more}. ${step} ${found.length === 1 ? 'that' : 'one of those'} instead${unpack}`
}
