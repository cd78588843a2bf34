/** Finds the local files that the values of a parameter name. */
import { homedir } from 'node:os'
import { basename, join, resolve, sep } from 'node:path'
import { escapeTerminalText, formatCount } from '@askee/core/text'
import { usageError } from '../errors.ts'
import { type JobContext, note, warning } from '../events.ts'
import { tryStat } from '../inputs/files.ts'
import type { PlanningContext } from '../results/copy-record.ts'

/** Matches text that looks like a path: it has a separator or an extension, and is not a number. */
export const LIKE_A_PATH = /^(?![-+]?[\d.,]+(?:e[-+]?\d+)?$).*(?:[/\\]|\.\w{1,8}$)/i
/** Matches a name with an extension, but no URL, e-mail address or version. */
const LIKE_A_FILE = /^(?!\w+:\/\/)[^@]*[^@.]\.[a-z][a-z\d]{0,7}$/i
/** Matches a path in a folder that no task has. */
const OUTSIDE_TASK = /^(?:~|\.\.|[a-z]:|\/(?!dev\/|tmp\/[^/]*$)[\w.-]+)[/\\]./i
const HOME = /^~(?=[/\\])/

/**
 * Returns the local file or folder that each value of a parameter names. Emits a note about these files, because volunteers
 * will be able to read them. A plain word such as `test` counts as a path only if every value of the parameter names an
 * existing path. A folder counts only if it is inside one of `folders`.
 * @param index the parameter's position among the job's parameters
 * @param folders where the paths may start. All start at the first of those that have the most of them
 */
export function findReferencedFiles(
  parameter: string,
  index: number,
  texts: readonly string[],
  folders: readonly string[],
  { emit, copies }: PlanningContext,
): (string | undefined)[] {
  const bases = [...new Set(folders.map((folder) => resolve(folder)))]
  const count = (paths: readonly unknown[]): number => paths.filter(Boolean).length
  const [found = [], other = []] = bases
    .map((base) => texts.map((text) => findReferencedFile(text, base)))
    .map((paths) =>
      paths.map((path, i) =>
        path && copies?.isCopyForValue(path, index, texts[i] ?? '') ? undefined : path,
      ),
    )
    .sort((a, b) => count(b) - count(a))
  const isEach = found.every((path, i) => path !== undefined || texts[i] === '')
  const isOutside = (path: string): boolean => !bases.some((base) => path.startsWith(join(base, sep)))
  const outerFolders = new Set(
    found.filter((path) => path !== undefined && isOutside(path) && tryStat(path)?.isDirectory()),
  )
  const files = found.map((path, i) =>
    (isEach || LIKE_A_PATH.test(texts[i] ?? '')) && !outerFolders.has(path) ? path : undefined,
  )
  const twice = files.findIndex((path, i) => path !== undefined && (other[i] ?? path) !== path)
  if (twice >= 0) {
    const text = `${texts[twice]} exists in two folders. The tasks get ${files[twice]}, not ${other[twice]}`
    emit(warning('ambiguous-path', `${parameter}: ${escapeTerminalText(text)}`))
  }
  const [folder] = outerFolders
  if (folder !== undefined) {
    const text = `${parameter} names the folder ${escapeTerminalText(folder)}, which is not below the current one and is not sent. --files would send it`
    emit(warning('unsent-folder', text))
  }
  const brought = [...new Set(files.filter((path) => path !== undefined))]
  const example = brought.find(isOutside) ?? brought[0]
  if (example !== undefined) {
    const text = `${parameter} brings ${formatCount(brought.length, 'path')} along, such as ${escapeTerminalText(example)}`
    emit(note('attached-files', text))
  }
  return files
}

/** Looks up a parameter value as a path in `folder`. Values such as `.` and `/` are never treated as paths. */
export function findReferencedFile(text: string, folder: string): string | undefined {
  if (!/[^~./\\]/.test(text)) return undefined
  const path = resolve(folder, text.replace(HOME, homedir))
  const found = tryStat(path)
  return found?.isFile() || found?.isDirectory() ? path : undefined
}

/**
 * Reports values that look like files, but bring none. A relative path only warns, because the program may create it.
 * @param shared the names that `--files` gives
 * @throws AskeeError `cli/usage` for a path that a task can neither read nor write
 */
export function reportMissingFiles(
  parameter: string,
  texts: readonly string[],
  shared: readonly string[],
  { root, emit }: JobContext,
): void {
  const names = new Set(shared.map((path) => basename(path)))
  const isMissing = (text: string): boolean =>
    !names.has(text.split('/').find(Boolean) ?? '') && findReferencedFile(text, root) === undefined
  const problem = (text: string): string => `${parameter}: there is no file ${escapeTerminalText(text)}`
  const outside = texts.find((text) => OUTSIDE_TASK.test(text) && isMissing(text))
  if (outside !== undefined) throw usageError(`${problem(outside)}. If it is meant as text, add --literal`)
  const missing = texts.find((text) => LIKE_A_FILE.test(text) && isMissing(text))
  if (missing !== undefined)
    emit(
      warning(
        'missing-file',
        `${problem(missing)}, so the task gets only that text. If that is meant, add --literal`,
      ),
    )
}
