import { existsSync, fstatSync, readFileSync, realpathSync, type Stats } from 'node:fs'
import { basename, dirname, join, relative, resolve, sep } from 'node:path'
import { escapeTerminalText, formatCount } from '@askee/core/text'
import { assertInputSize, inputFileSize } from '../campaign/inputs.ts'
import { createUnreadableFileError, usageError } from '../errors.ts'
import { type Emit, note, warning } from '../events.ts'
import type { PlanningContext } from '../results/copy-record.ts'
import { RESULT_SUFFIXES } from '../results/outputs.ts'
import { RunRecord, type RunRecordEntry } from '../results/record.ts'
import { hasTableName, isResultsTable } from '../results/table.ts'
import { listFolder, tryStat } from './files.ts'
import { expandInputs, listNamedPaths } from './patterns.ts'
import { refusePrivateInputs, undoExpansions } from './private-files.ts'

/** The path that stands for standard input, also on Windows, which has no such file. */
const STANDARD_INPUT = '/dev/stdin'
const RESULT_PATH = new RegExp(
  String.raw`(?:${RESULT_SUFFIXES.map((suffix) => `\\${suffix}`).join('|')})(?:[/\\].*)?$`,
  's',
)

/** The input of one task. */
export interface InputFile {
  /** The absolute path; null for the single task of a run without input files. */
  readonly path: string | null
  /** Whether the task gets a whole folder. */
  readonly isFolder?: boolean
  /** Whether the command's standard input is a pipe, so that a task which reads its own gets nothing instead of that. */
  readonly isUnreadPipe?: boolean
  /** Returns the content, which is empty for a folder. It can be called repeatedly, even for a pipe. */
  readonly read: () => Uint8Array
}

export interface InputOptions {
  readonly each?: readonly string[]
  readonly inputDir?: readonly string[]
  readonly files?: readonly string[]
  readonly outputDir?: string
}

/**
 * Returns the inputs that the options name, deduplicated and sorted by path. If `--each` names only folders, each
 * folder is an input; otherwise folders are skipped with a warning. Generated tables are skipped unless it names only those.
 * @throws AskeeError `cli/usage` for a name, pattern or folder that gives no input, or one that may hold a secret
 */
export async function findInputs(options: InputOptions, context: PlanningContext): Promise<InputFile[]> {
  const { each = [], inputDir = [] } = options
  const { root, inputRoot } = context
  const inputs = await listInputs(options, context)
  const paths = inputs.flatMap(({ path }) => path ?? [])
  const { named, searched } = undoExpansions(listNamedPaths(each, root))
  // The window stores the files that were chosen one by one at the top of its folder of inputs.
  const chosen = paths.filter((path) => dirname(path) === inputRoot)
  const given = { named: [...named, ...chosen], searched: [...searched, ...inputDir] }
  await refusePrivateInputs(paths, given, inputRoot ?? root)
  return inputs
}

async function listInputs(
  { each, inputDir, outputDir }: InputOptions,
  { emit, root, usesStdio, copies }: PlanningContext,
): Promise<InputFile[]> {
  if (each !== undefined && inputDir !== undefined) throw usageError('give --each or --input-dir, not both')
  if (each === undefined && inputDir === undefined)
    return [usesStdio ? standardInput() : { path: null, read: () => new Uint8Array() }]
  const folders: string[] = []
  const onFolder = (path: string): void => void folders.push(path)
  const listed =
    each === undefined
      ? (inputDir ?? []).flatMap((directory) => listInputFiles(directory, onFolder, emit))
      : await expandInputs(each, onFolder, root)
  const found = copies?.withoutCopies(listed, folders) ?? listed
  const named = new Set(
    (found.length > 0 ? found : folders).map((path) => (path === STANDARD_INPUT ? path : resolve(path))),
  )
  const output = outputDir === undefined ? undefined : realFolder(outputDir)
  const isResult = createResultFilter(named, output)
  const others = folders.filter((path) => realFolder(path) !== output && !isResult(resolve(path)))
  if (found.length === 0) return folderInputs(others, emit)
  reportFolders(others, emit)
  const files = [...named].filter((path) => !isResult(path))
  const ordinary = files.filter((path) => !isResultsTable(path))
  return (ordinary.length > 0 ? ordinary : selectNamedTables(files, each, output))
    .sort()
    .map((path) => ({ path, read: createInputReader(path) }))
}

/**
 * Returns the generated tables that are inputs because `--each` asks for them by name, and has found nothing else.
 * @param output the real path of the output folder, whose own table is never an input
 */
function selectNamedTables(
  tables: readonly string[],
  each: readonly string[] | undefined,
  output: string | undefined,
): string[] {
  if (!each?.every(hasTableName))
    throw usageError(
      'the only files found are tables that Askee wrote. To use them as inputs, name them, as in --each FOLDER/results.csv',
    )
  const others = tables.filter((path) => realFolder(dirname(path)) !== output)
  if (others.length === 0)
    throw usageError('--each names only the table of the output folder: name another --output-dir')
  return others
}

function folderInputs(folders: readonly string[], emit: Emit): InputFile[] {
  const [first] = folders
  if (first === undefined) throw usageError('--each names only the output folder')
  if (folders.length === 1)
    emit(
      note(
        'folder-task',
        `the folder ${escapeTerminalText(first)} is one task; --input-dir makes one task for each of its files`,
      ),
    )
  return [...new Set(folders.map((path) => resolve(path)))]
    .sort()
    .map((path) => ({ path, isFolder: true, read: () => new Uint8Array() }))
}

/**
 * Returns a predicate for whether a file is a result that an earlier run wrote for one of the `named` inputs. Without
 * this filter, repeating a command could turn its own results into new inputs.
 * @param output the real path of the output folder
 */
function createResultFilter(named: Set<string>, output: string | undefined): (path: string) => boolean {
  let entries: ReadonlyMap<string, RunRecordEntry> | undefined
  return (path) => {
    if (output === undefined || !RESULT_PATH.test(path)) return false
    const real = realFolder(dirname(path)) + basename(path)
    if (!real.startsWith(output)) return false
    const inside = relative(output, real)
    const name = inside.replace(RESULT_PATH, '')
    entries ??= RunRecord.read(output)
    const entry = name === inside ? undefined : entries.get(name)
    if (entry === undefined) return false
    const beside = path.slice(0, name.length - inside.length)
    return named.has(beside) || (entry.source !== undefined && named.has(resolve(output, entry.source)))
  }
}

/** Returns the real path of a folder, with a trailing separator. */
function realFolder(path: string): string {
  return join(existsSync(path) ? realpathSync(path) : resolve(path), sep)
}

function reportFolders(folders: readonly string[], emit: Emit): void {
  if (folders.length === 0) return
  const names = folders.slice(0, 10).map(escapeTerminalText).join(', ') + (folders.length > 10 ? ' …' : '')
  emit(
    warning(
      'skipped-folders',
      `skipped ${formatCount(folders.length, 'folder')}: ${names}. Folders are tasks only where --each names no file; --each 'FOLDER/**/*.*' takes the files below a folder.`,
    ),
  )
}

/** Lists the files in a folder. Hidden files are skipped, as with a shell's `*`. */
function listInputFiles(directory: string, onFolder: (path: string) => void, emit: Emit): string[] {
  const files: string[] = []
  for (const name of listFolder(directory)) {
    if (name.startsWith('.')) continue
    const path = join(directory, name)
    const found = tryStat(path)
    if (found?.isDirectory() === true) onFolder(path)
    else if (found?.isFile() === false)
      emit(warning('skipped-path', `skipped ${escapeTerminalText(path)}: it is not a regular file`))
    else files.push(path)
  }
  if (files.length === 0) throw usageError(`the folder ${escapeTerminalText(directory)} has no file in it`)
  return files
}

/** Uses standard input as the task's input if it is redirected from a file. A pipe is not read, as it may never end. */
function standardInput(): InputFile {
  let found: Stats | undefined
  try {
    found = fstatSync(0)
  } catch {
    // Standard input is closed.
  }
  const bytes = found?.isFile() === true ? createInputReader(STANDARD_INPUT)() : new Uint8Array()
  return { path: null, isUnreadPipe: found?.isFIFO() === true, read: () => bytes }
}

/** Returns a function that reads an input file. Reading synchronously is several times faster for many small files. */
export function createInputReader(path: string): () => Uint8Array {
  let piped: Uint8Array | undefined
  return () => {
    if (piped !== undefined) return piped
    const isPipe = path === STANDARD_INPUT || inputFileSize(path) === null
    let bytes: Uint8Array
    try {
      bytes = readFileSync(path === STANDARD_INPUT ? 0 : path)
    } catch (error) {
      throw createUnreadableFileError(path, error)
    }
    assertInputSize(path, bytes.byteLength)
    if (isPipe) piped = bytes
    return bytes
  }
}
