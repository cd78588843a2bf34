/** Takes results out of an output folder without deleting them. */
import { existsSync, mkdirSync, realpathSync } from 'node:fs'
import { dirname, join, relative, resolve } from 'node:path'
import { renameWithRetrySync, systemRandom, toHex } from '@askee/core'
import { escapeTerminalText } from '@askee/core/text'
import { type Emit, note, warning } from '../events.ts'
import { existingResultPaths } from './outputs.ts'
import type { RunRecord, RunRecordEntry } from './record.ts'

/** Moves result files to a backup folder. */
export function setAside(
  paths: readonly string[],
  outputDir: string,
  emit: Emit,
  reason: string,
  notice: typeof warning = warning,
): void {
  const [first] = paths
  if (first === undefined) return
  // Not `mkdtemp`, whose folders are private whatever the umask.
  const folder = join(outputDir, `.askee-replaced-${toHex(systemRandom.bytes(6))}`)
  for (const path of paths) {
    const target = join(folder, relative(outputDir, path))
    mkdirSync(dirname(target), { recursive: true })
    renameWithRetrySync(path, target)
  }
  const others = paths.length > 1 ? ` and ${paths.length - 1} more` : ''
  emit(
    notice(
      'moved-result',
      `moved ${escapeTerminalText(first)}${others} to ${escapeTerminalText(folder)}: ${reason}`,
    ),
  )
}

interface Folder {
  readonly record: RunRecord
  readonly outputDir: string
}
type NamedEntry = readonly [name: string, entry: RunRecordEntry]

/**
 * Finds the results that `*.out` would mix with those of a command's tasks: with a table or a sweep all others, and otherwise
 * those whose input is gone. Several commands can thus still fill one folder from different files.
 * @returns the new entries of the tasks that leave the job, and of those that return to it
 */
export function findRemovedTasks(
  present: ReadonlySet<string>,
  hasParameters: boolean,
  folder: Folder,
): NamedEntry[] {
  const directory = realpathSync(folder.outputDir)
  const isGone = ({ source }: RunRecordEntry): boolean =>
    hasParameters || (source !== undefined && !existsSync(resolve(directory, source)))
  return [...folder.record.entries].flatMap(([name, { isRemoved, ...entry }]): NamedEntry[] => {
    if (present.has(name)) return isRemoved ? [[name, entry]] : []
    return !isRemoved && isGone(entry) ? [[name, { ...entry, isRemoved: true }]] : []
  })
}

export function setAsideRemovedTasks(
  changed: readonly NamedEntry[],
  { record, outputDir }: Folder,
  emit: Emit,
): void {
  const paths = changed.flatMap(([name, { isRemoved }]) =>
    isRemoved ? existingResultPaths(outputDir, name) : [],
  )
  setAside(
    paths,
    outputDir,
    emit,
    'this command has no such task. A command that has it again gets its result back',
    note,
  )
  record.save(changed)
}
