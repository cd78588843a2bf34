/** Finds and reports the work of earlier runs that a run on the mesh keeps, or no longer wants. */
import type { CampaignSummaryView } from '@askee/client'
import { formatCount } from '@askee/core/text'
import { type Emit, note } from '../events.ts'
import type { RunOptions } from '../options.ts'
import type { PlannedTask } from '../planning/tasks.ts'
import type { RunRecord } from '../results/record.ts'

/** Whether the task's entry is from another program, input or options. */
export function isOutdated(task: PlannedTask, record: RunRecord): boolean {
  const entry = record.entries.get(task.name)
  return entry !== undefined && !task.isTaskOf(entry)
}

/**
 * Returns the campaigns that admit other volunteers than this run does, or verify its tasks otherwise. With `retryFailed`, it
 * adds those that only run the program from before its fix, whose results are final once they are cancelled.
 */
export function findObsolete(
  running: readonly CampaignSummaryView[],
  tasks: readonly PlannedTask[],
  record: RunRecord,
  { admit, retryFailed }: RunOptions,
): CampaignSummaryView[] {
  const verifiedOtherwise = new Set(
    tasks.flatMap((task) => {
      const entry = record.entries.get(task.name)
      return entry !== undefined && task.isVerifiedOtherwise(entry) ? entry.campaign : []
    }),
  )
  const outdated = new Set(tasks.filter((task) => isOutdated(task, record)).map(({ name }) => name))
  const needed = new Set(
    record.entries
      .entries()
      .flatMap(([name, { campaign, failure }]) =>
        outdated.has(name) || failure !== undefined ? [] : [campaign],
      ),
  )
  const stale = new Set(outdated.values().map((name) => record.entries.get(name)?.campaign))
  return running.filter(
    ({ id, admission }) =>
      (admit && admit !== admission) ||
      verifiedOtherwise.has(id) ||
      (retryFailed && stale.has(id) && !needed.has(id)),
  )
}

/** @param sent the number of tasks that this run has sent */
export function reportEarlierTasks(
  tasks: readonly PlannedTask[],
  sent: number,
  record: RunRecord,
  emit: Emit,
): void {
  const before = tasks.length - sent
  const verb = before === 1 ? 'was' : 'were'
  if (before > 0)
    emit(note('submitted', `${before} of ${formatCount(tasks.length, 'task')} ${verb} sent before`))
  const kept = tasks.filter((task) => isOutdated(task, record)).length
  if (kept === 0) return
  const text = `kept ${formatCount(kept, 'task')} of an earlier program, input or options. A run without --retry-failed computes them again`
  emit(note('stale-result', text))
}
