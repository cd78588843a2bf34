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
      // `--ok-exit` has changed. Earlier versions, which recorded no limits, stored every output as a result: it stays.
      assertNoConflictingUserPath(outputDir, name)
      moveOutputToFailed(outputDir, name)
    }
  }
  // A key of version 0.1.0 that depends on the other rows is replaced by one that does not.
  const current = {
    source,
    sourceDigest,
    row,
    key: task.job.legacyRepeat > 0 && task.isTaskOf(entry) ? task.key : entry.key,
  }
  if (failure !== undefined && isResultLost(outputDir, name, entry.written))
    return [[name, { ...unfinished, ...current }]]
  const isCurrent = entry.source === source && entry.sourceDigest === sourceDigest && entry.row === row
  return isCurrent ? [] : [[name, { ...entry, ...current }]]
}
