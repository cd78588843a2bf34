/** Compares the results in an output folder with their record, which may have reached the disk before them (STO-3). */
import { createHash } from 'node:crypto'
import { closeSync, existsSync, fstatSync, openSync } from 'node:fs'
import { join } from 'node:path'
import { fileErrorReason, orUndefined } from '@askee/core'
import { escapeTerminalText } from '@askee/core/text'
import { type Emit, warning } from '../events.ts'
import { walkFiles } from '../inputs/task-paths.ts'
import { hasOutput, readPieces, type TaskOutcome } from './outputs.ts'
import type { RunRecordEntry } from './record.ts'

type Written = RunRecordEntry['written']

const MAX_LISTED = 10

/** Returns the digests that the record stores for an outcome. */
export function describeWritten({ output: { stdout, stderr, files, report }, staged }: TaskOutcome): Written {
  const digestOf = (bytes: Uint8Array): string => hashPieces(staged?.contents.get(bytes)?.() ?? [bytes])
  return {
    stdout: staged?.stdoutDigest ?? digestOf(stdout),
    hasFiles: files.length > 0,
    ...(files.length > 0 && {
      files: files.map(({ path, bytes }): [string, string] => [path, digestOf(bytes)]),
    }),
    ...(stderr.byteLength > 0 && { stderr: digestOf(stderr) }),
    ...(report && { report }),
  }
}

/**
 * Whether a result must be fetched again: it was deleted, or a power cut has left files empty or full of zeros. A result that
 * has anything of the user's is never replaced.
 */
export function isResultLost(directory: string, name: string, written: Written): boolean {
  if (!hasOutput(directory, name)) return true
  if (written === undefined) return false
  const path = join(directory, name)
  const isFailed = !existsSync(`${path}.out`)
  const folder = isFailed ? join(`${path}.failed`, 'files') : `${path}.files`
  const digests = new Map(written.files?.map(([file, digest]) => [join(folder, file), digest]))
  digests.set(isFailed ? join(`${path}.failed`, 'stdout') : `${path}.out`, written.stdout)
  if (written.stderr !== undefined && existsSync(`${path}.err`)) digests.set(`${path}.err`, written.stderr)
  const isIntact = (file: string): boolean =>
    digests.has(file) && orUndefined(() => hashPieces(readFile(file))) === digests.get(file)
  if (!digests.keys().some((file) => isBlank(file) && !isIntact(file))) return false
  const present = existsSync(folder)
    ? [...walkFiles(folder, '', () => {})].map((file) => join(folder, file.path))
    : []
  return [...new Set([...digests.keys(), ...present])].every(
    (file) => !existsSync(file) || isBlank(file) || isIntact(file),
  )
}

/** Describes how `NAME.out` differs from what `askee run` wrote, or that `NAME.files` is gone. Returns undefined if neither applies. */
export function detectResultChange(directory: string, name: string, written: Written): string | undefined {
  if (written === undefined) return undefined
  const path = join(directory, name)
  const change = compareFile(`${path}.out`, written.stdout)
  if (change !== undefined) return change
  if (written.hasFiles && !existsSync(`${path}.files`))
    return `has lost its folder ${escapeTerminalText(name)}.files`
  return undefined
}

/** Describes the first file in `NAME.files` that differs from what `askee run` wrote. Users may well edit, move or compress those. */
export function detectFileChange(directory: string, name: string, written: Written): string | undefined {
  for (const [file, digest] of written?.files ?? []) {
    const problem = compareFile(join(directory, `${name}.files`, file), digest)
    if (problem !== undefined) return escapeTerminalText(`has a file ${name}.files/${file} that ${problem}`)
  }
  return undefined
}

/** Returns the first file of a stored result that differs from an outcome. Files that the user has removed do not count. */
export function findDifferingFile(directory: string, name: string, outcome: TaskOutcome): string | undefined {
  const { stdout, files = [] } = describeWritten(outcome) as NonNullable<Written>
  const path = join(directory, name)
  const expected = [
    [`${path}.out`, stdout],
    ...files.map(([file, digest]) => [join(`${path}.files`, file), digest] as const),
  ] as const
  return expected.find(([file, digest]) => existsSync(file) && compareFile(file, digest) !== undefined)?.[0]
}

/** @param changes a description of each change, by result name */
export function warnAboutChanges(changes: ReadonlyMap<string, string>, emit: Emit): void {
  if (changes.size === 0) return
  const lines = [...changes]
    .slice(0, MAX_LISTED)
    .map(([name, change]) => `${escapeTerminalText(name)}.out ${change}`)
  if (changes.size > MAX_LISTED) lines.push(`… and ${changes.size - MAX_LISTED} more that were changed`)
  lines.push(
    'if you did not intend that, delete NAME.out, and the same command restores the result with its files',
  )
  for (const line of lines) emit(warning('changed-result', line))
}

function compareFile(path: string, digest: string): string | undefined {
  try {
    return hashPieces(readFile(path)) === digest ? undefined : 'was changed after it was written'
  } catch (error) {
    return `cannot be read: ${fileErrorReason(error)}`
  }
}

function isBlank(path: string): boolean {
  return orUndefined(() => readFile(path).every((piece) => piece.every((byte) => byte === 0))) === true
}

function* readFile(path: string): Generator<Uint8Array> {
  const file = openSync(path, 'r')
  try {
    yield* readPieces(file, 0, fstatSync(file).size)
  } finally {
    closeSync(file)
  }
}

function hashPieces(pieces: Iterable<Uint8Array>): string {
  const hash = createHash('sha256')
  for (const piece of pieces) hash.update(piece)
  return hash.digest('hex')
}
