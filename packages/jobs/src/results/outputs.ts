import {
  closeSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readdirSync,
  readFileSync,
  readSync,
  rmSync,
  type WriteFileOptions,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { threadId } from 'node:worker_threads'
import { assertDiskSpace, type Digest, fileErrorReason, isDiskFull, renameWithRetrySync } from '@askee/core'
import { escapeTerminalText } from '@askee/core/text'
import { KIB, MIB } from '@askee/core/units'
import type { PreparedTask, ProgramFile, ProgramOutput } from '@askee/wasi'
import { type Emit, type JobContext, note, warning } from '../events.ts'
import { tryStat } from '../inputs/files.ts'
import { walkFiles } from '../inputs/task-paths.ts'

/** The suffixes of the files and folders that make up one result. */
export const RESULT_SUFFIXES = ['.out', '.err', '.files', '.failed'] as const

/** The name of a file until it is complete. Several threads may write to one folder. */
export const PART_FILE = `.askee-${process.pid}-${threadId}.part`

/** A smaller file of the user's may use the disk's reserve. */
const MIN_CHECKED_BYTES = 64 * KIB

/** How a task ended, and what its program wrote. */
export interface TaskOutcome {
  readonly output: ProgramOutput
  readonly trap: string | null
  /** Set if the output waits on disk. The byte arrays in `output` then hold only the end of each stream. */
  readonly staged?: {
    /** The whole content for each of those arrays. */
    readonly contents: ReadonlyMap<Uint8Array, () => Iterable<Uint8Array>>
    readonly stdoutDigest: Digest
    close(): void
  }
}

export async function decodeOutcome(
  kind: PreparedTask['kind'],
  result: { readonly output: Uint8Array; readonly trap: string | null },
): Promise<TaskOutcome> {
  const { trap, output } = result
  if (kind === 'program') return { output: (await import('@askee/wasi')).decodeProgramOutput(output), trap }
  const nothing = new Uint8Array()
  return { output: { stdout: output, stderr: nothing, files: [], exitCode: trap === null ? 0 : null }, trap }
}

/** Emits a task's standard output and standard error. */
export function emitOutput({ output }: TaskOutcome, emit: Emit): void {
  for (const stream of ['stdout', 'stderr'] as const) emit({ type: 'output', stream, bytes: output[stream] })
}

/** Returns a function that saves the files of tasks in a temporary folder, for a run without an output folder. */
export function createFileSaver({
  emit,
  takesFiles,
}: JobContext): (ending: TaskOutcome, number: number) => void {
  let parent: string | undefined
  return ({ output: { files } }, number) => {
    if (files.length === 0 || takesFiles) return
    parent ??= mkdtempSync(join(tmpdir(), 'askee-files-'))
    const folder = join(parent, String(number))
    const problem = writeFiles(folder, files)
    emit(note('written-files', `${describeFiles(files, folder)}; --output-dir chooses a lasting place`))
    if (problem !== null) emit(warning('written-files', `task ${number}: ${problem}`))
  }
}

export function describeFiles(files: readonly ProgramFile[], folder: string): string {
  const others = files.length > 1 ? ` and ${files.length - 1} more` : ''
  return escapeTerminalText(`wrote ${files[0]?.path}${others} to ${folder}`)
}

/** The trap or the nonzero exit code of a program; null if it succeeded. */
export function describeFailure({
  trap,
  output,
}: {
  trap: string | null
  output: Pick<ProgramOutput, 'exitCode'>
}): string | null {
  if (trap !== null) return trap
  return output.exitCode === 0 ? null : `exit code ${output.exitCode}`
}

/** Returns null if the failure is an exit code that `--ok-exit` accepts, and otherwise the failure unchanged. */
export function ignoreAcceptedExitCode<T extends string | null | undefined>(
  failure: T,
  okExit: readonly number[] = [],
): T | null {
  return okExit.some((code) => failure === `exit code ${code}`) ? null : failure
}

/** Returns a hint to accept the failed tasks' exit codes with `--ok-exit`. The list is empty if no failure is an exit code. */
export function suggestOkExitOption(
  failures: readonly (string | null | undefined)[],
  okExit: readonly number[] = [],
): string[] {
  const codes = failures
    .flatMap((failure) => /^exit code (-?\d+)$/.exec(failure ?? '')?.[1] ?? [])
    .map(Number)
  if (codes.length === 0) return []
  const all = [...new Set([...okExit, ...codes])].sort((a, b) => a - b)
  return [`If such an exit code is an answer and not an error, accept it with --ok-exit ${all.join(',')}`]
}

/** The file system error codes that mean that a task gave an output file an invalid name. Such an error fails only that task. */
const NAME_ERRORS = ['EEXIST', 'EISDIR', 'ENAMETOOLONG', 'ENOTDIR', 'EINVAL', 'EILSEQ', 'ENOENT']

/**
 * Writes a task's result, replacing any earlier one: standard output to `NAME.out`, standard error to `NAME.err`, and
 * created files to `NAME.files`. `NAME.out` is written last, atomically, and only on success; see {@link moveOutputToFailed}.
 * @returns why the task failed, or null. An exit code is returned even if `okExit` accepts it
 */
export function writeOutcome(
  directory: string,
  name: string,
  ending: TaskOutcome,
  okExit?: readonly number[],
): string | null {
  const { stdout, stderr, files } = ending.output
  const path = join(directory, name)
  removeOutput(directory, name)
  mkdirSync(dirname(path), { recursive: true })
  const part = join(dirname(path), PART_FILE)
  try {
    const problem = writeFiles(`${path}.files`, files, ending.staged)
    // A file that could not be written fails the task, even if `--ok-exit` accepts its exit code.
    const failure = ending.trap ?? ([describeFailure(ending), problem].filter(Boolean).join('; ') || null)
    if (stderr.byteLength > 0) writeContent(`${path}.err`, stderr, ending.staged)
    writeContent(part, stdout, ending.staged)
    if (ignoreAcceptedExitCode(failure, okExit) === null) renameWithRetrySync(part, `${path}.out`)
    else moveOutputToFailed(directory, name, part)
    return failure
  } catch (error) {
    rmSync(part, { force: true })
    if (isDiskFull(error)) removeOutput(directory, name)
    throw error
  }
}

/** Reads a result that {@link writeOutcome} wrote. The parts that are missing are empty. */
export function readStoredOutput(directory: string, name: string): Omit<ProgramOutput, 'exitCode'> {
  const find = (...suffixes: string[]) => suffixes.map((one) => join(directory, name + one)).find(existsSync)
  const read = (path?: string): Uint8Array => (path === undefined ? new Uint8Array() : readFileSync(path))
  const folder = find('.files', '.failed/files')
  const files = folder === undefined ? [] : [...walkFiles(folder, '', () => {})]
  return {
    stdout: read(find('.out', '.failed/stdout')),
    stderr: read(find('.err')),
    files: files.map(({ path, source }) => ({ path, bytes: read(source) })),
  }
}

/** Reads the end of a task's error output, which is empty if it has none. */
export function readStoredErrorTail(directory: string, name: string, length: number): Uint8Array {
  const path = join(directory, `${name}.err`)
  const size = tryStat(path)?.size ?? 0
  if (size === 0) return new Uint8Array()
  const file = openSync(path, 'r')
  try {
    return Buffer.concat([...readPieces(file, Math.max(0, size - length), size)])
  } finally {
    closeSync(file)
  }
}

/** Moves a failed task's output to `NAME.failed/stdout` and `NAME.failed/files`, so it is not taken for a result. */
export function moveOutputToFailed(folder: string, name: string, stdout = join(folder, `${name}.out`)): void {
  const path = join(folder, name)
  mkdirSync(`${path}.failed`, { recursive: true })
  if (existsSync(`${path}.files`)) renameWithRetrySync(`${path}.files`, join(`${path}.failed`, 'files'))
  renameWithRetrySync(stdout, join(`${path}.failed`, 'stdout'))
}

/** Undoes {@link moveOutputToFailed}, if the task's output is in `NAME.failed`. */
export function restoreOutputFromFailed(directory: string, name: string): void {
  const path = join(directory, name)
  const [stdout, files] = [join(`${path}.failed`, 'stdout'), join(`${path}.failed`, 'files')]
  if (!existsSync(stdout)) return
  if (existsSync(files)) renameWithRetrySync(files, `${path}.files`)
  renameWithRetrySync(stdout, `${path}.out`)
  if (isFailedFolder(`${path}.failed`)) rmSync(`${path}.failed`, { recursive: true })
}

/** Whether the path is a folder that contains only what {@link moveOutputToFailed} writes, apart from `.DS_Store`. */
function isFailedFolder(path: string): boolean {
  try {
    return readdirSync(path).every((name) => ['stdout', 'files', '.DS_Store'].includes(name))
  } catch {
    return false
  }
}

/** Writes the files that a task created. Returns an error message for the first that could not be written, or null. */
function writeFiles(
  folder: string,
  files: readonly ProgramFile[],
  staged?: TaskOutcome['staged'],
): string | null {
  let problem: string | null = null
  for (const file of files) {
    const target = join(folder, file.path)
    try {
      mkdirSync(dirname(target), { recursive: true })
      // Exclusive: on some disks two of the program's names are the same file.
      writeContent(target, file.bytes, staged, 'wx')
    } catch (error) {
      if (!NAME_ERRORS.includes((error as NodeJS.ErrnoException).code ?? '')) throw error
      problem ??= `its file ${escapeTerminalText(file.path)} was not written: ${fileErrorReason(error)}`
    }
  }
  return problem
}

function writeContent(path: string, bytes: Uint8Array, staged: TaskOutcome['staged'], flag = 'w'): void {
  writeResultFile(path, staged === undefined ? bytes : new Uint8Array(), { flag })
  for (const piece of staged?.contents.get(bytes)?.() ?? []) writeResultFile(path, piece, { flag: 'a' })
}

/** Like `writeFileSync`, but leaves the disk's reserve. A file that does not fit is deleted. */
export function writeResultFile(path: string, bytes: Uint8Array, options?: WriteFileOptions): void {
  try {
    if (bytes.byteLength >= MIN_CHECKED_BYTES) assertDiskSpace(dirname(path), bytes.byteLength)
    writeFileSync(path, bytes, options)
  } catch (error) {
    if (isDiskFull(error)) rmSync(path, { force: true })
    throw error
  }
}

/** Yields a range of an open file. Each piece overwrites the previous one. */
export function* readPieces(file: number, start: number, end: number): Generator<Uint8Array> {
  const buffer = new Uint8Array(Math.min(4 * MIB, end - start))
  for (let at = start; at < end;) {
    const length = readSync(file, buffer, 0, Math.min(buffer.byteLength, end - at), at)
    if (length === 0) return
    yield buffer.subarray(0, length)
    at += length
  }
}

/** Returns the paths of a result's files and folders that exist on disk. */
export function existingResultPaths(directory: string, name: string): string[] {
  return RESULT_SUFFIXES.map((suffix) => join(directory, name + suffix)).filter((path) => existsSync(path))
}

/** Returns the path of `NAME.failed` if it exists but was not written by `askee run`, and so belongs to the user. */
export function findConflictingUserPath(directory: string, name: string): string | undefined {
  const path = join(directory, `${name}.failed`)
  return existsSync(path) && !isFailedFolder(path) ? path : undefined
}

/** Whether the output folder has the task's standard output, in `NAME.out` or `NAME.failed/stdout`. */
export function hasOutput(directory: string, name: string): boolean {
  return existsSync(join(directory, `${name}.out`)) || existsSync(join(directory, `${name}.failed`, 'stdout'))
}

export function removeOutput(directory: string, name: string): void {
  const foreign = findConflictingUserPath(directory, name)
  for (const path of existingResultPaths(directory, name))
    if (path !== foreign) rmSync(path, { recursive: true, force: true })
}
