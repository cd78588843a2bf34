import type { FailureGroupView, TaskFailureView } from '@askee/client'
import { utf8 } from '@askee/core'
import type { JobHost } from '@askee/jobs'
import type { TaskTable } from './task-table.ts'

const MAX_FAILURE_GROUPS = 20
const MAX_TASKS_PER_GROUP = 8

type Campaign = Parameters<typeof import('@askee/jobs').readAdviceContext>[1]

/** Groups a job's failed tasks by their cause, each group with the engine's advice. */
export async function groupFailures<Part extends TaskTable & { readonly view: Campaign }>(
  parts: readonly Part[],
  nameOf: (part: Part, index: number) => string | undefined,
  host: Pick<JobHost, 'invitations'>,
): Promise<FailureGroupView[]> {
  const groups = new Map<string, { group: FailureGroupView; campaign: Campaign; hasOutput: boolean }>()
  for (const part of parts) {
    for (const [index, { failure, hasOutput }] of part.details) {
      if (failure === undefined) continue
      const { cause, code, cpuTimeMs = 0, stderr } = failure
      const isFinal = part.states[index] === 'failed'
      const key = `${cause} ${code} ${isFinal}`
      if (!groups.has(key) && groups.size === MAX_FAILURE_GROUPS) continue
      const group = groups.get(key)?.group ?? { cause, code, isFinal, count: 0, advice: [], tasks: [] }
      groups.set(key, { group, campaign: part.view, hasOutput })
      if (cpuTimeMs > (group.cpuTimeMs ?? 0)) group.cpuTimeMs = cpuTimeMs
      if (group.count++ < MAX_TASKS_PER_GROUP) group.tasks.push({ index, name: nameOf(part, index), stderr })
    }
  }
  return Array.fromAsync(groups.values(), async ({ group, campaign, hasOutput }) => {
    const { adviseOnFailedTasks, adviseOnFailure, readAdviceContext, withFlags } = await import('@askee/jobs')
    const context = await readAdviceContext(host, campaign)
    const { cause, code, cpuTimeMs, tasks } = group
    const failure = cause === 'exit' ? `exit code ${code}` : code
    const failed = tasks.map(({ stderr }) => ({
      failure,
      cpuTimeMs,
      stderr: stderr === undefined ? undefined : utf8(stderr),
    }))
    const advice = hasOutput
      ? adviseOnFailedTasks(failed, context)
      : [adviseOnFailure({ cause: cause as TaskFailureView['cause'], code, cpuTimeMs }, context)]
    return { ...group, advice: advice.map(withFlags) }
  })
}
