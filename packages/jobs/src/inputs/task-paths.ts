import { lstatSync, realpathSync } from 'node:fs'
import { basename, isAbsolute, join, relative, resolve, sep } from 'node:path'
import { orUndefined } from '@askee/core'
import { escapeTerminalText } from '@askee/core/text'
import { createUnreadableFileError, usageErrorWithCode } from '../errors.ts'
import { type Emit, warning } from '../events.ts'
import { listFolder, tryStat } from './files.ts'

/** A local file, with the path at which a task sees it. */
export interface MountedFile {
  /** The path in the task, with `/` separators. */
  readonly path: string
  readonly source: string
  readonly size: number
}

/**
 * Returns the path at which a task sees a local file or folder. Inside `root`, this is the relative path; outside,
 * it is the base name. Volunteers thus never learn the names of parent folders.
 */
export function toTaskPath(source: string, root: string): string {
  return isWithin(source, root) ? relative(root, source).replaceAll(sep, '/') : basename(resolve(source))
}

/** Whether a local path is the folder, or lies below it. */
export function isWithin(path: string, folder: string): boolean {
  const rest = relative(folder, path)
  return !isAbsolute(rest) && rest.split(sep)[0] !== '..'
}

/**
 * Yields the file at `source`, or all files below it in sorted order. Links are followed unless they would form a cycle.
 * @param skips whether to leave out a file or folder below `source`
 * @throws AskeeError `cli/usage` if a file or folder cannot be read
 */
export function* walkFiles(
  source: string,
  path: string,
  emit: Emit,
  skips: (source: string) => boolean = () => false,
  above: readonly string[] = [],
): Generator<MountedFile> {
  // A broken link in a folder is skipped, like any other entry that is no file.
  const found = tryStat(source) ?? (above.length > 0 ? orUndefined(() => lstatSync(source)) : undefined)
  if (found === undefined) throw createUnreadableFileError(source, { code: 'ENOENT' })
  if (found.isFile()) yield { path, source, size: found.size }
  else if (!found.isDirectory())
    emit(warning('skipped-path', `skipped ${escapeTerminalText(source)}: it is not a regular file`))
  if (!found.isDirectory()) return
  const real = realpathSync(source)
  if (above.includes(real))
    return emit(
      warning('skipped-path', `skipped ${escapeTerminalText(source)}: it links to a folder above it`),
    )
  for (const name of listFolder(source).sort()) {
    const child = join(source, name)
    if (!skips(child))
      yield* walkFiles(child, path === '' ? name : `${path}/${name}`, emit, skips, [...above, real])
  }
}

export function createDuplicatePathError(path: string): Error {
  return usageErrorWithCode(
    'wasi/input',
    `two files of one task are called ${escapeTerminalText(path)}: rename one`,
  )
}
