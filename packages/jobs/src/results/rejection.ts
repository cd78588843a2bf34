/** A result on which the volunteers agree can still be rejected. Its task then counts as failed, but the result stays stored. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { moveOutputToFailed, restoreOutputFromFailed, type TaskOutcome } from './outputs.ts'
import type { RunRecord, RunRecordEntry } from './record.ts'

/** Returns why a written result was rejected, if it was. */
export function rejectionOf(entry: RunRecordEntry | undefined): string | undefined {
  return entry?.beforeRejection === undefined ? undefined : (entry.failure ?? undefined)
}

/** Returns how a task has ended, whether or not its result was rejected. */
export function ownFailureOf(entry: RunRecordEntry): RunRecordEntry['failure'] {
  return rejectionOf(entry) === undefined ? entry.failure : entry.beforeRejection
}

/** Rejects a written result, or accepts it again if there is no reason. */
export function setRejection(
  record: RunRecord,
  outputDir: string,
  name: string,
  reason: string | undefined,
): void {
  const entry = record.entries.get(name)
  if (entry?.failure === undefined || rejectionOf(entry) === reason) return
  if (reason === undefined) restoreOutputFromFailed(outputDir, name)
  else if (existsSync(join(outputDir, `${name}.out`))) moveOutputToFailed(outputDir, name)
  const own = ownFailureOf(entry)
  record.save([[name, { ...entry, failure: reason ?? own, beforeRejection: reason && own }]])
}

/** @param isSaved whether the outcome goes to `NAME.failed`. Anywhere else, its output would be taken for a result */
export function rejectOutcome(ending: TaskOutcome, reason: string, isSaved: boolean): TaskOutcome {
  const output = isSaved ? ending.output : { ...ending.output, stdout: new Uint8Array(), files: [] }
  return { ...ending, output, trap: reason }
}
