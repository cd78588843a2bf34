import { createHash } from 'node:crypto'
import { existsSync, fstatSync, type Stats } from 'node:fs'
import { glob, readdir, stat } from 'node:fs/promises'
import { basename, dirname, join, relative, resolve } from 'node:path'
import type { AskeeError } from '@askee/core'
import type { PreparedTask, ProgramFile } from '@askee/wasi'
import { usageError } from '../../exit.ts'
import { cannotRead, readNamedFile } from '../files.ts'
import { sizeOf } from '../inputs.ts'

/** Stands among the arguments where the input's file is to be named. */
const PLACE = '{}'
/** The one task of a program that is given no inputs by name. */
const ALONE = 'output'
/** On Windows there is none. */
const STANDARD_INPUT = '/dev/stdin'

/** One task: a file, or nothing. */
export interface NamedInput {
  /** Names the results: the file's path from the folder that all inputs have in common. */
  readonly name: string
  readonly path: string | null
}

export interface InputOptions {
  readonly each?: readonly string[]
  readonly inputDir?: string
  readonly files?: readonly string[]
  readonly outputDir?: string
}

/** What all tasks of a program have in common. */
export interface Start {
  /** Path of the program. */
  readonly program: string
  readonly args: readonly string[]
  /** In the folder of each task, beside its input. */
  readonly files: readonly ProgramFile[]
}

/** The files of `--files`, by their last names. */
export async function commonFiles({ files: paths = [] }: InputOptions): Promise<ProgramFile[]> {
  const found: ProgramFile[] = []
  for (const path of paths) found.push({ path: basename(path), bytes: await readNamedFile(path) })
  return found
}

/**
 * The files that the command line names, each once, in the order of their names.
 * @throws AskeeError `cli/usage` where there is none
 */
export async function findInputs({ each, inputDir, outputDir }: InputOptions): Promise<NamedInput[]> {
  if (each !== undefined && inputDir !== undefined) throw usageError('give --each or --input-dir, not both')
  if (each === undefined && inputDir === undefined) return [{ name: ALONE, path: redirectedFile() }]
  const found = inputDir === undefined ? await matches(each ?? []) : await filesIn(inputDir)
  if (found.length === 0) throw await nothingFound(inputDir ?? '', each ?? [])
  const named = new Set(found.map((path) => resolve(path)))
  const paths = [...named].filter((path) => !isResult(path, named, outputDir)).sort()
  const common = commonFolder(paths)
  return paths.map((path) => ({ name: relative(common, path), path }))
}

/** What the shell gives as `< FILE`. A pipe is not read: many programs start this one with a pipe that never ends. */
function redirectedFile(): string | null {
  try {
    return fstatSync(0).isFile() && existsSync(STANDARD_INPUT) ? STANDARD_INPUT : null
  } catch {
    return null
  }
}

/** Whether an earlier run wrote it beside its input: the same command must not take it for another input. */
function isResult(path: string, inputs: ReadonlySet<string>, outputDir: string | undefined): boolean {
  const input = path.replace(/\.(out|err)$/, '')
  return (
    outputDir !== undefined &&
    input !== path &&
    inputs.has(input) &&
    !relative(resolve(outputDir), path).startsWith('..')
  )
}

async function nothingFound(inputDir: string, each: readonly string[]): Promise<AskeeError> {
  if (inputDir !== '') return usageError(`the folder ${inputDir} has no file in it`)
  for (const path of each)
    if ((await lookAt(path))?.isDirectory() === true)
      return usageError(`${path} is a folder: name it with --input-dir, or its files with --each`)
  return usageError(`no file matches ${each.join(' ')}`)
}

/**
 * A name that is a file stands for itself, whatever characters it has: the shell may have found it.
 * @throws AskeeError `cli/usage` for a name that is nothing, so that no input is missing unnoticed
 */
async function matches(patterns: readonly string[]): Promise<string[]> {
  const found: string[] = []
  for (const pattern of patterns) {
    const about = await lookAt(pattern)
    if (about?.isFile() === true) found.push(pattern)
    else if (about === undefined && !/[*?[{]/.test(pattern)) throw cannotRead(pattern, { code: 'ENOENT' })
    else for await (const path of glob(pattern)) if (await isInput(path)) found.push(path)
  }
  return found
}

/** Undefined where there is nothing, or a link to nothing. */
async function lookAt(path: string): Promise<Stats | undefined> {
  return stat(path).catch(() => undefined)
}

/** Files, and links to them. Also a link to nothing: reading it says that data is missing. */
async function isInput(path: string): Promise<boolean> {
  return (await lookAt(path))?.isFile() !== false
}

async function filesIn(directory: string): Promise<string[]> {
  const entries = await readdir(directory, { withFileTypes: true }).catch(() => {
    throw usageError(`cannot read the folder ${directory}`)
  })
  const found: string[] = []
  for (const entry of entries) {
    const path = join(directory, entry.name)
    // Hidden ones are of the system or of other programs, as for the patterns of --each.
    if (entry.name.startsWith('.')) continue
    if (entry.isFile() || (entry.isSymbolicLink() && (await isInput(path)))) found.push(path)
  }
  return found
}

function commonFolder(paths: readonly string[]): string {
  let common = dirname(paths[0] ?? '')
  while (!paths.every((path) => path.startsWith(common === '/' ? '/' : `${common}/`))) {
    const above = dirname(common)
    if (above === common) break
    common = above
  }
  return common
}

/**
 * What the task is given: the file as standard input, or where `{}` stands among the arguments as a file in the program's folder.
 * A module that is no program for WASI gets the file's bytes.
 */
export async function inputOf(
  { path }: NamedInput,
  kind: PreparedTask['kind'],
  { program, args, files: common }: Start,
): Promise<Uint8Array> {
  if (path !== null) await sizeOf(path)
  const bytes = path === null ? new Uint8Array() : await readNamedFile(path)
  if (kind === 'task') return bytes
  const { describeInput } = await import('@askee/wasi')
  const isNamed = args.some((word) => word.includes(PLACE))
  if (isNamed && path === null)
    throw usageError('{} stands for an input: name them with --each or --input-dir')
  const name = basename(path ?? '')
  const files = isNamed ? [{ path: name, bytes }, ...common] : common
  const twice = files.find((file, index) => files.findIndex((other) => other.path === file.path) < index)
  if (twice !== undefined) throw usageError(`two files of one task are called ${twice.path}: rename one`)
  return describeInput({
    args: [basename(program, '.wasm'), ...args.map((word) => word.replaceAll(PLACE, name))],
    files,
    ...(isNamed ? {} : { stdin: bytes }),
    seed: createHash('sha256').update(bytes).digest(),
  })
}
