import { existsSync, mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { hindranceText } from '@askee/core'
import type { PreparedTask, ProgramFile, ProgramOutput } from '@askee/wasi'
import { printable } from '../../terminal/output.ts'

/** What follows a result's name in the output folder. */
export const SUFFIXES = ['.out', '.err', '.files', '.failed'] as const

/** How a task ended, and what its program wrote. */
export interface Ending {
  readonly output: ProgramOutput
  readonly trap: string | null
}

/** Decodes an accepted output. */
export async function endingOf(
  kind: PreparedTask['kind'],
  result: { readonly output: Uint8Array; readonly trap: string | null },
): Promise<Ending> {
  const { trap, output } = result
  if (kind === 'program') return { output: (await import('@askee/wasi')).readOutput(output), trap }
  const nothing = new Uint8Array()
  return { output: { stdout: output, stderr: nothing, files: [], exitCode: trap === null ? 0 : null }, trap }
}

/** The trap or the nonzero exit code of a program; null if it succeeded. */
export function failureOf({ trap, output }: Ending): string | null {
  if (trap !== null) return trap
  return output.exitCode === 0 ? null : `exit code ${output.exitCode}`
}

/** Errors that the names of a program's files cause. They fail that task only. */
const NAME_ERRORS = ['EEXIST', 'EISDIR', 'ENAMETOOLONG', 'ENOTDIR', 'EINVAL', 'EILSEQ', 'ENOENT']

/**
 * Replaces the files of a result. `NAME.out` has the standard output, `NAME.err` the standard error, if any, and `NAME.files`
 * the files that the program created. `NAME.out` appears last, whole, and only on success; see {@link markFailed}.
 * @returns why the task failed, or null
 */
export function writeEnding(directory: string, name: string, ending: Ending): string | null {
  const { stdout, stderr, files } = ending.output
  const path = join(directory, name)
  removeOutput(directory, name)
  mkdirSync(dirname(path), { recursive: true })
  const problem = writeFiles(`${path}.files`, files)
  const failure = failureOf(ending) ?? problem
  if (stderr.byteLength > 0) writeFileSync(`${path}.err`, stderr)
  const part = join(dirname(path), `.askee-${process.pid}.part`)
  try {
    writeFileSync(part, stdout)
    if (failure === null) renameSync(part, `${path}.out`)
    else markFailed(directory, name, part)
  } catch (error) {
    rmSync(part, { force: true })
    throw error
  }
  return failure
}

/** Moves what a failed task wrote to `NAME.failed/stdout` and `NAME.failed/files`, where it cannot pass for a result. */
export function markFailed(directory: string, name: string, stdout = join(directory, `${name}.out`)): void {
  const path = join(directory, name)
  mkdirSync(`${path}.failed`, { recursive: true })
  if (existsSync(`${path}.files`)) renameSync(`${path}.files`, join(`${path}.failed`, 'files'))
  renameSync(stdout, join(`${path}.failed`, 'stdout'))
}

/** @returns the first file that the disk refused, with the reason, or null */
function writeFiles(folder: string, files: readonly ProgramFile[]): string | null {
  let problem: string | null = null
  for (const file of files) {
    const target = join(folder, file.path)
    try {
      mkdirSync(dirname(target), { recursive: true })
      // Exclusive: on some disks two of the program's names are the same file.
      writeFileSync(target, file.bytes, { flag: 'wx' })
    } catch (error) {
      if (!NAME_ERRORS.includes((error as NodeJS.ErrnoException).code ?? '')) throw error
      problem ??= `its file ${printable(file.path)} was not written: ${hindranceText(error)}`
    }
  }
  return problem
}

/** The files and folders of a result that exist. */
export function outputPaths(directory: string, name: string): string[] {
  return SUFFIXES.map((suffix) => join(directory, name + suffix)).filter((path) => existsSync(path))
}

/** Whether a task's standard output is in the folder, as a result or as that of a failure. */
export function hasOutput(directory: string, name: string): boolean {
  return existsSync(join(directory, `${name}.out`)) || existsSync(join(directory, `${name}.failed`))
}

export function removeOutput(directory: string, name: string): void {
  for (const path of outputPaths(directory, name)) rmSync(path, { recursive: true, force: true })
}
