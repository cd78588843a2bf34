/** The notices at the end of a run on the mesh: failures, advice and the summary. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { shellQuote } from '@askee/core'
import { escapeTerminalText, formatCount } from '@askee/core/text'
import { isCrash } from '../campaign/advice.ts'
import type { CampaignPlan } from '../campaign/send.ts'
import { type Emit, note, warning } from '../events.ts'
import type { RunOptions } from '../options.ts'
import { hasTraceback } from '../python/unsupported.ts'
import { adviseOnAbsolutePaths } from '../results/absolute-paths.ts'
import type { ResultCollector } from '../results/collector.ts'
import {
  adviseOnFailedTasks,
  findOverflow,
  MAX_EXAMINED_FAILURES,
  STDERR_TAIL_BYTES,
} from '../results/failure-advice.ts'
import { readStoredErrorTail, suggestOkExitOption } from '../results/outputs.ts'

const MAX_LISTED = 10

interface EndedRun {
  /** Each task's failure is null if it succeeded, and undefined if it has no result. */
  readonly ended: readonly {
    readonly name: string
    readonly failure: string | null | undefined
    readonly cpuTimeMs?: number | undefined
  }[]
  /** The results that were modified on disk, and how. */
  readonly changed: ReadonlyMap<string, string>
  /** The tasks that failed without output, and why. */
  readonly aborted: ReadonlyMap<string, string>
}

/** Emits the failed tasks with advice, and the results that were modified on disk. */
export function reportProblems(
  run: EndedRun,
  plan: CampaignPlan & { readonly options: RunOptions; readonly isPythonScript: boolean | undefined },
  { endings, firstFailure }: ResultCollector,
  emit: Emit,
): void {
  const { ended } = run
  const { limits, work, options } = plan
  const { outputDir } = options
  const readStderr = (name: string): Uint8Array | undefined =>
    outputDir === undefined
      ? endings.get(name)?.output.stderr
      : readStoredErrorTail(outputDir, name, STDERR_TAIL_BYTES)
  const failed = ended
    .flatMap(({ failure, ...task }) => (typeof failure === 'string' ? [{ ...task, failure }] : []))
    .map((task, i) => ({ ...task, stderr: i < MAX_EXAMINED_FAILURES ? readStderr(task.name) : undefined }))
  for (const task of failed.slice(0, MAX_LISTED))
    emit(
      note('task-failed', `${escapeTerminalText(task.name)}: ${findOverflow(task)?.cause ?? task.failure}`),
    )
  if (failed.length > MAX_LISTED)
    emit(note('task-failed', `… and ${failed.length - MAX_LISTED} more that failed`))
  const context = { limits, invited: work.invited, hasDeepStack: true }
  for (const advice of adviseOnFailedTasks(failed, context)) emit(note('advice', advice))
  // Only Python's tasks are observed, and they have no backtrace.
  const crashed = plan.isPythonScript ? undefined : failed.find(({ failure }) => isCrash(failure))
  if (crashed !== undefined)
    emit(
      note('advice', `For a backtrace, add: --local --task ${shellQuote(escapeTerminalText(crashed.name))}`),
    )
  const paths = firstFailure && adviseOnAbsolutePaths(firstFailure, plan.task.module, options.absoluteFiles)
  if (paths !== undefined) emit(note('advice', paths))
  const hasRaised = firstFailure !== undefined && hasTraceback(firstFailure.stderr)
  const answers = failed
    .map(({ failure }) => failure)
    .filter((failure) => !hasRaised || failure !== 'exit code 1')
  for (const line of suggestOkExitOption(answers, options.okExit)) emit(note('advice', line))
  if (outputDir !== undefined && failed.length > 0 && failed.length < ended.length && !options.retryFailed)
    emit(
      note(
        'advice',
        'After you fix the program, --retry-failed keeps the successful results and runs only the rest.',
      ),
    )
  if (outputDir !== undefined && failed.some(({ name }) => existsSync(join(outputDir, `${name}.out`))))
    emit(
      warning(
        'stale-result',
        'this folder has NAME.out for failed tasks too. Those files are left as they are',
      ),
    )
  const changed = run.changed.size
  for (const [name, change] of [...run.changed].slice(0, MAX_LISTED))
    emit(note('changed-result', `${escapeTerminalText(name)}.out ${change}`))
  if (changed > MAX_LISTED)
    emit(note('changed-result', `… and ${changed - MAX_LISTED} more that were changed`))
}

export function formatSummary(run: EndedRun, outputDir: string | undefined): string {
  const { ended } = run
  const failed = ended.filter(({ failure }) => typeof failure === 'string')
  const undecided = ended.filter(({ failure }) => failure === undefined).length
  const changed = run.changed.size
  const where = outputDir === undefined ? '' : ` in ${escapeTerminalText(outputDir)}`
  const counts = [
    `${ended.length - undecided - failed.length - changed} of ${formatCount(ended.length, 'result')}${where}`,
  ]
  if (failed.length > 0)
    counts.push(
      `${failed.length} failed${where && ' (see NAME.failed, and NAME.err if there was error output)'}`,
    )
  if (changed > 0) counts.push(`${changed} changed (delete NAME.out, and the same command restores it)`)
  if (run.aborted.size > 0) counts.push(`${run.aborted.size} failed without output`)
  if (undecided > 0) counts.push('the same command retries the others')
  return counts.join('; ')
}
