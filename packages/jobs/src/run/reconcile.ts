import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { RunOptions } from '../options.ts'
import { assertNoConflictingUserPath, type PlannedTask } from '../planning/tasks.ts'
import { ignoreAcceptedExitCode, moveOutputToFailed, restoreOutputFromFailed } from '../results/outputs.ts'
import type { RunRecord, RunRecordEntry } from '../results/record.ts'
import { ownFailureOf, setRejection } from '../results/rejection.ts'
import { observeStored, type TaskReports } from '../results/reports.ts'
import { isResultLost } from '../results/verify.ts'

/** Judges the report of a written result again, because the option `absent` or this computer's files may have changed. */
export function judgeAgain(
  { job, name, isTaskOf }: PlannedTask,
  record: RunRecord,
  reports: TaskReports,
  outputDir: string,
  okExit: RunOptions['okExit'],
): void {
  const entry = record.entries.get(name)
  if (entry?.written === undefined || !isTaskOf(entry)) return
  if (ignoreAcceptedExitCode(ownFailureOf(entry), okExit) !== null) return
  const reason = reports.judge(job, name, observeStored(entry.written))
  if (reason !== undefined) assertNoConflictingUserPath(outputDir, name)
  setRejection(record, outputDir, name, reason)
}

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
