import type { ProjectView } from '@askee/client'

export type HelpedJob = ProjectView['jobs'][number]
type OwnState = 'ticked' | 'failed' | 'done' | 'answered' | 'running' | 'pending'

/**
 * A job's tasks as a volunteer knows them, as `[state, count]`. The project reports how many are done, but not which, so they are
 * sorted by state. Without a report, only this computer's tasks are known.
 */
export function listOwnRuns({ progress, own }: Pick<HelpedJob, 'progress' | 'own'>): [OwnState, number][] {
  const { tasks = 0, done = 0 } = progress ?? {}
  const countOwn = (wanted: string): number => own.filter(({ state }) => state === wanted).length
  const [ticked, failed] = [countOwn('accepted'), countOwn('rejected')]
  const rest = Math.max(0, tasks - own.length)
  // The report may be older than a verdict, and may already count a task whose verdict has not arrived.
  const others = Math.min(rest, Math.max(0, done - ticked - failed))
  return [
    ['ticked', ticked],
    ['failed', failed],
    ['done', others],
    ['answered', countOwn('answered')],
    ['running', countOwn('running')],
    ['pending', rest - others],
  ]
}

/** How many of a job's tasks are done. The project's report may be older than this computer's accepted tasks. */
export function countDone({ progress, own }: Pick<HelpedJob, 'progress' | 'own'>): number {
  const { tasks = 0, done = 0 } = progress ?? {}
  return Math.min(tasks, Math.max(done, own.filter(({ state }) => state === 'accepted').length))
}
