import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { RunOptions } from '../options.ts'
import { assertNoConflictingUserPath, type PlannedTask } from '../planning/tasks.ts'
import { ignoreAcceptedExitCode, moveOutputToFailed, restoreOutputFromFailed } from '../results/outputs.ts'
import type { RunRecordEntry } from '../results/record.ts'
import { isResultLost } from '../results/verify.ts'

/** Updates a task's entry in the run record to match the files in the output folder. Returns the entry if it has changed. */
export function reconcileEntry(
  task: PlannedTask,
  entry: RunRecordEntry | undefined,
  outputDir: string,
  okExit: RunOptions['okExit'],
): [string, RunRecordEntry][] {
  const { name, source, sourceDigest, row } = task
  if (entry === undefined) return []
  const { failure, ...unfinished } = entry
  if (typeof failure === 'string') {
    const hasResult = existsSync(join(outputDir, `${name}.out`))
    if (ignoreAcceptedExitCode(failure, okExit) === null) {
      if (!hasResult) restoreOutputFromFailed(outputDir, name)
    } else if (hasResult && entry.limits !== undefined) {
      // `--ok-exit` has changed. An entry without limits has its output stored as a result even if it failed: it stays.
      assertNoConflictingUserPath(outputDir, name)
      moveOutputToFailed(outputDir, name)
    }
  }
  const current = { source, sourceDigest, row }
  if (failure !== undefined && isResultLost(outputDir, name, entry.written))
    return [[name, { ...unfinished, ...current }]]
  const isCurrent = entry.source === source && entry.sourceDigest === sourceDigest && entry.row === row
  return isCurrent ? [] : [[name, { ...entry, ...current }]]
}
