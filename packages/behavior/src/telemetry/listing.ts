import { readdir, realpath, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { fileErrorReason, toFileError } from '@askee/core'

/** A file or subfolder that is not read. */
export interface SkippedFile {
  readonly file: string
  readonly why: string
}

/**
 * Lists the regular files of a folder and its subfolders, following symbolic links.
 * @throws AskeeError `file/*` if the folder itself cannot be read
 */
export async function listFiles(folder: string): Promise<{ paths: string[]; skipped: SkippedFile[] }> {
  const paths: string[] = []
  const skipped: SkippedFile[] = []
  const visited = new Set<string>()
  async function visit(directory: string): Promise<void> {
    const real = await realpath(directory)
    if (visited.has(real)) return
    visited.add(real)
    for (const name of (await readdir(directory)).sort()) {
      const file = join(directory, name)
      try {
        const entry = await stat(file)
        if (entry.isDirectory()) await visit(file)
        else if (entry.isFile()) paths.push(file)
        else skipped.push({ file, why: 'it is a device, a pipe or a socket' })
      } catch (error) {
        skipped.push({ file, why: fileErrorReason(error) })
      }
    }
  }
  try {
    await visit(folder)
  } catch (error) {
    throw toFileError(error, folder) ?? error
  }
  return { paths, skipped }
}

/** Matches the endings of telemetry files, including rotated ones such as events.jsonl.1 and events.jsonl-20261220.gz. */
const JSON_ENDING = /\.jsonl?(?:[.-]\d+)?(?:\.gz)?$/i
/** What rotation adds to a log's name: a date anywhere, or a number at the end or before `.log`. */
const ROTATION =
  /[._-]20\d\d[._-]?\d\d[._-]?\d\d(?:[._-]?\d\d)*(?!\d)|\.\d{1,3}(?=\.log$)(?<!\d\.\d+)|(?<=log)[.-]\d+$|(?<!\.\d+)\.\d+$/gi

export function hasJsonName(path: string): boolean {
  return JSON_ENDING.test(path)
}

/** The source of a file's events that name none. A log and its rotated files have the same one. */
export function defaultSourceOf(relativePath: string): string {
  if (hasJsonName(relativePath)) return relativePath.replace(JSON_ENDING, '')
  return relativePath.replace(/\.gz$/i, '').replace(ROTATION, '')
}
