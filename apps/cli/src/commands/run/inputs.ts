import { createHash } from 'node:crypto'
import { existsSync, fstatSync, readFileSync, realpathSync, type Stats } from 'node:fs'
import { basename, dirname, join, relative, resolve, sep } from 'node:path'
import type { PreparedTask, ProgramFile } from '@askee/wasi'
import { usageError } from '../../exit.ts'
import { count } from '../../terminal/count.ts'
import { printable, printNote } from '../../terminal/output.ts'
import { cannotRead, readNamedFile } from '../files.ts'
import { entriesOf, expandInputs, statOf } from '../input-files.ts'
import { assertInputSize, sizeOf } from '../inputs.ts'
import { SUFFIXES } from './outputs.ts'
import { type Entry, RunRecord } from './record.ts'

/** Absent on Windows. */
const STANDARD_INPUT = '/dev/stdin'
const RESULT_PATH = new RegExp(
  String.raw`(?:${SUFFIXES.map((suffix) => `\\${suffix}`).join('|')})(?:[/\\].*)?$`,
  's',
)

/** The input of one task. */
export interface InputFile {
  /** Absolute. Null for the single task of a run that names no inputs. */
  readonly path: string | null
  /** May be called again: a pipe's content is kept. */
  readonly read: () => Uint8Array
}

export interface InputOptions {
  readonly each?: readonly string[]
  readonly inputDir?: readonly string[]
  readonly files?: readonly string[]
  readonly outputDir?: string
}

/** How each task's program is started. */
export interface Invocation {
  /** Path of the program. */
  readonly program: string
  readonly args: readonly string[]
  /** The text in the arguments that stands for the input's file name. */
  readonly placeholder: string
  /** Placed in the folder of each task, beside its input. */
  readonly files: readonly ProgramFile[]
}

/** The files of `--files`, by their base names. */
export async function commonFiles({ files = [] }: InputOptions): Promise<ProgramFile[]> {
  const found = new Map<string, ProgramFile>()
  for (const path of new Set((await expandInputs(files)).map((one) => resolve(one)))) {
    const name = basename(path)
    if (found.has(name)) throw sameName(name)
    found.set(name, { path: name, bytes: await readNamedFile(path) })
  }
  return [...found.values()]
}

function sameName(name: string): Error {
  return usageError(`two files of one task are called ${printable(name)}: rename one`)
}

/**
 * The inputs that the command line names, each once, sorted by path. Folders among them are reported and skipped.
 * @throws AskeeError `cli/usage` for a name, pattern or folder that gives no input
 */
export async function findInputs({ each, inputDir, outputDir }: InputOptions): Promise<InputFile[]> {
  if (each !== undefined && inputDir !== undefined) throw usageError('give --each or --input-dir, not both')
  if (each === undefined && inputDir === undefined) return [standardInput()]
  const folders: string[] = []
  const onFolder = (path: string): void => void folders.push(path)
  const found =
    each === undefined
      ? (inputDir ?? []).flatMap((directory) => filesIn(directory, onFolder))
      : await expandInputs(each, onFolder)
  if (found.length === 0) {
    throw usageError(
      `${printable(folders[0] ?? '')} is a folder: name it with --input-dir, or its files with --each`,
    )
  }
  const named = new Set(found.map((path) => resolve(path)))
  const output = outputDir === undefined ? undefined : realFolder(outputDir)
  const isResult = resultTest(named, output)
  reportFolders(folders.filter((path) => realFolder(path) !== output && !isResult(resolve(path))))
  return [...named]
    .filter((path) => !isResult(path))
    .sort()
    .map((path) => ({ path, read: readerOf(path) }))
}

/**
 * Returns the test for what an earlier run wrote for one of the `named` inputs. The same command must not take those
 * results for more inputs.
 * @param output the real path of the output folder
 */
function resultTest(named: ReadonlySet<string>, output: string | undefined): (path: string) => boolean {
  let entries: ReadonlyMap<string, Entry> | undefined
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

/** Ends in a separator. */
function realFolder(path: string): string {
  return join(existsSync(path) ? realpathSync(path) : resolve(path), sep)
}

function reportFolders(folders: readonly string[]): void {
  if (folders.length === 0) return
  const names = folders.slice(0, 10).map(printable).join(', ') + (folders.length > 10 ? ' …' : '')
  printNote(
    `warning: skipped ${count(folders.length, 'folder')}: ${names}. Only files are inputs; --each 'FOLDER/**/*.*' takes the files below a folder.`,
  )
}

/** Hidden files are left out, as in a shell's `*`. */
function filesIn(directory: string, onFolder: (path: string) => void): string[] {
  const files: string[] = []
  for (const name of entriesOf(directory)) {
    if (name.startsWith('.')) continue
    const path = join(directory, name)
    const found = statOf(path)
    if (found?.isDirectory() === true) onFolder(path)
    else if (found?.isFile() === false)
      printNote(`warning: skipped ${printable(path)}: it is not a regular file`)
    else files.push(path)
  }
  if (files.length === 0) throw usageError(`the folder ${printable(directory)} has no file in it`)
  return files
}

/** What the shell gives as `< FILE`. A pipe is not read: many programs start this one with a pipe that never ends. */
function standardInput(): InputFile {
  let found: Stats | undefined
  try {
    found = existsSync(STANDARD_INPUT) ? fstatSync(0) : undefined
  } catch {
    // Standard input is closed.
  }
  if (found?.isFIFO() === true) {
    printNote(
      `warning: standard input is a pipe, and is not read. To use it as the input: --each ${STANDARD_INPUT}`,
    )
  }
  const bytes = found?.isFile() === true ? readerOf(STANDARD_INPUT)() : new Uint8Array()
  return { path: null, read: () => bytes }
}

/** Synchronous, because it is several times faster for many small files. */
function readerOf(path: string): () => Uint8Array {
  let piped: Uint8Array | undefined
  return () => {
    if (piped !== undefined) return piped
    const isPipe = sizeOf(path) === null || path === STANDARD_INPUT
    let bytes: Uint8Array
    try {
      bytes = readFileSync(path)
    } catch (error) {
      throw cannotRead(path, error)
    }
    assertInputSize(path, bytes.byteLength)
    if (isPipe) piped = bytes
    return bytes
  }
}

/**
 * Returns the function that builds a task's input. The file is the standard input, or, if the arguments have the
 * placeholder, a file in the program's folder. A module that is not a WASI program gets the file's bytes.
 */
export async function inputEncoder(
  kind: PreparedTask['kind'],
  { program, args, placeholder, files: common }: Invocation,
): Promise<(input: InputFile) => Uint8Array> {
  if (kind === 'task') return ({ read }) => read()
  const { describeInput } = await import('@askee/wasi')
  const isNamed = args.some((word) => word.includes(placeholder))
  const commonNames = new Set(common.map(({ path }) => path))
  return ({ path, read }) => {
    const bytes = read()
    if (isNamed && path === null && bytes.byteLength === 0) {
      throw usageError(
        `${placeholder} stands for an input: name them with --each or --input-dir. To pass it on as text, choose another --placeholder`,
      )
    }
    const name = basename(path ?? STANDARD_INPUT)
    if (isNamed && commonNames.has(name)) throw sameName(name)
    return describeInput({
      // `replaceAll` with a string would expand `$$` and `$&` in the name.
      args: [basename(program, '.wasm'), ...args.map((word) => word.split(placeholder).join(name))],
      files: isNamed ? [{ path: name, bytes }, ...common] : common,
      ...(isNamed ? {} : { stdin: bytes }),
      seed: createHash('sha256').update(bytes).digest(),
    })
  }
}
