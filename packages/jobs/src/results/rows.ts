/** Each task's input and parameters. The agent stores them with the tasks, so that every entrance can write the job's table. */
import type { TaskRowsView } from '@askee/client'
import type { JobContext } from '../events.ts'
import { toTaskPath } from '../inputs/task-paths.ts'
import type { JobDefinition } from '../planning/combinations.ts'
import type { TaskCells } from './table.ts'

export function describeTask(
  { input, cells }: JobDefinition,
  { root, inputRoot = root }: Pick<JobContext, 'root' | 'inputRoot'>,
): TaskCells {
  return { input: input.path && toTaskPath(input.path, inputRoot), cells: cells.map(({ text }) => text) }
}

export function toTaskRows(
  jobs: readonly JobDefinition[],
  parameters: readonly string[],
  context: JobContext,
): TaskRowsView {
  const rows = jobs.map((job) => {
    const { input, cells } = describeTask(job, context)
    return { position: job.number, input, cells: [...cells] }
  })
  return { parameters: [...parameters], rows }
}

/** One campaign of a job. */
interface NamedTasks {
  /** The names of the tasks that were not replaced, by index. */
  readonly names: ReadonlyMap<number, string>
  readonly rows?: TaskRowsView | undefined
}

export interface ArrangedTask<Part> extends TaskCells {
  readonly part: Part
  readonly index: number
  readonly name: string
}

/**
 * Lists a job's tasks in the order of its table, in which a corrected task keeps its place. If a task was sent without its row,
 * the only parameter is `task`, which has the names.
 * @param parts oldest first
 */
export function arrangeTasks<Part extends NamedTasks>(
  parts: readonly Part[],
): { parameters: string[]; tasks: ArrangedTask<Part>[] } {
  const used = parts.filter(({ names }) => names.size > 0)
  const list = (part: Part) => Array.from(part.names, ([index, name]) => ({ part, index, name }))
  if (used.some(({ rows }) => rows === undefined)) {
    const tasks = used.flatMap(list).map((task) => ({ ...task, input: null, cells: [task.name] }))
    // Python names its tasks by their positions.
    if (tasks.every(({ name }) => /^\d+$/.test(name))) tasks.sort((a, b) => Number(a.name) - Number(b.name))
    return { parameters: ['task'], tasks }
  }
  // A new row precedes the older one whose position it has taken.
  used.reverse()
  const parameters = [...new Set(used.flatMap(({ rows }) => rows?.parameters ?? []))]
  const tasks = used.flatMap((part) => {
    const columns = new Map(part.rows?.parameters.map((name, column) => [name, column]))
    return list(part).map((task) => {
      const { position = 0, input = null, cells = [] } = part.rows?.rows[task.index] ?? {}
      return {
        ...task,
        position,
        input,
        cells: parameters.map((name) => cells[columns.get(name) ?? -1] ?? ''),
      }
    })
  })
  return { parameters, tasks: tasks.sort((a, b) => a.position - b.position) }
}
