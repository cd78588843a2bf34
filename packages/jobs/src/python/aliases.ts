/** Lets a script find sent files at their absolute paths: docs/internals/execution.md, "What a task reports". */
import { readFileSync } from 'node:fs'
import { resolve, sep } from 'node:path'
import type { ImageFile } from '../inputs/common-files.ts'
import type { MountedFile } from '../inputs/task-paths.ts'
import { ALIASES_FILE } from './launcher.ts'

/** Returns the local folder at which a file's relative path in a task starts, or undefined if it has another path there. */
export function findSourceRoot({ path, source }: MountedFile): string | undefined {
  const ending = `/${path}`.replaceAll('/', sep)
  return source.endsWith(ending) ? resolve(source.slice(0, 1 - ending.length)) : undefined
}

/**
 * Returns the file that maps a path such as `/home/me/study/data` to `data`, or none if there are no such paths. Volunteers must
 * learn nothing new, so a path is listed only if its folder `/home/me/study` occurs in the code.
 * @param files the user's files that every task has
 * @param moved the files that a task has under their base names. Each gets an empty entry, so that the task reports its use
 */
export function createAliasFiles(
  files: readonly MountedFile[],
  code: readonly MountedFile[],
  moved: readonly MountedFile[],
): ImageFile[] {
  const toPosix = (path: string): string => path.replace(/\\+/g, '/')
  const texts = code.map(({ source }) => toPosix(readFileSync(source, 'utf8')))
  const sources = new Set(code.map(({ source }) => source))
  const data = files.filter(({ source }) => !sources.has(source))
  const aliases = new Map<string, string>()
  for (const [root, below] of Map.groupBy(data, findSourceRoot)) {
    if (root === undefined || !texts.some((text) => text.includes(toPosix(root)))) continue
    for (const { path } of below) {
      const [top = ''] = path.split('/')
      aliases.set(toPosix(resolve(root, top)), top)
    }
  }
  // An alias must not hide what a task really has at that path, such as a file of `--absolute-files`.
  for (const { path } of aliases.size > 0 ? files : [])
    for (
      let taken = `/${path}`.replace('//', '/');
      taken !== '';
      taken = taken.slice(0, taken.lastIndexOf('/'))
    )
      aliases.delete(taken)
  aliases.delete('/tmp')
  for (const { path } of moved) aliases.set(`/${path}`, '')
  if (aliases.size === 0) return []
  const bytes = Buffer.from([...aliases].flat().join('\0'))
  return [{ path: ALIASES_FILE, source: ALIASES_FILE, size: bytes.byteLength, bytes }]
}
