/** Tasks of a Python script that have imported an omitted package: docs/internals/execution.md, "Omitted packages". */

import { formatCount } from '@askee/core/text'
import { retryAcrossAgentRestarts } from '../campaign/restarts.ts'
import type { CampaignPlan } from '../campaign/send.ts'
import { type Emit, note } from '../events.ts'
import type { JobHost } from '../host.ts'
import type { PlannedTask } from '../planning/tasks.ts'
import { OMITTED_PACKAGE_EXIT_CODE } from '../python/archive.ts'
import type { RunRecord } from '../results/record.ts'

/** Returns the parts of a plan that change if no package is omitted. */
export type PrepareWhole = () => Promise<Pick<CampaignPlan, 'task' | 'trimShared'>>

/** Collects the tasks that get a second attempt. Only failures that arrive in this run count, so no later run repeats it. */
export class IncompleteTasks {
  readonly #record: RunRecord
  readonly #tasks = new Set<PlannedTask>()
  #isCollecting: boolean

  constructor(record: RunRecord, mayResend: boolean) {
    this.#record = record
    this.#isCollecting = mayResend
  }

  /** Takes note of a task whose result has arrived or was withdrawn. */
  update(task: PlannedTask): void {
    const entry = this.#record.entries.get(task.name)
    const isIncomplete = entry?.failure === `exit code ${OMITTED_PACKAGE_EXIT_CODE}` && task.isTaskOf(entry)
    if (this.#isCollecting && isIncomplete) this.#tasks.add(task)
    else this.#tasks.delete(task)
  }

  has(task: PlannedTask): boolean {
    return this.#tasks.has(task)
  }

  /** Ends the collection, and returns the tasks to send again. A cancelled job gets none. */
  async take(client: JobHost, campaigns: readonly string[], emit: Emit): Promise<PlannedTask[]> {
    const tasks = [...this.#tasks].sort((a, b) => a.job.number - b.job.number)
    this.#isCollecting = false
    this.#tasks.clear()
    if (tasks.length === 0) return []
    const listed = await retryAcrossAgentRestarts(client, () => client.campaigns(campaigns), emit)
    if (listed.some(({ id, state }) => state === 'cancelled' && campaigns.includes(id))) return []
    const text = `Sending ${formatCount(tasks.length, 'task')} again with all Python packages, after exit code ${OMITTED_PACKAGE_EXIT_CODE}. Importing a package that was not sent causes that code.`
    emit(note('submitted', text))
    return tasks
  }
}
