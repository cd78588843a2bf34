/** Presents the parts of a job as one, without the tasks that were replaced. */
import type { CampaignOverviewView } from '@askee/client'
import { mergeJobConfidence } from '@askee/jobs'
import { type EndedPart, listTasks, type ResultRow } from './job-results.ts'

type TaskView = CampaignOverviewView['tasks'][number]

/** A name of `askee.map`'s tasks, such as `4` or `x3,0-2`. The group is the position of the task's first item in use. */
const POSITIONS = /^(?:x\d+,)*(\d+)[\dx,-]*$/

/** The position of the first item that a task of `askee.map` still uses. */
export function positionOf(name: string): number {
  return Number(POSITIONS.exec(name)?.[1])
}

/** Whether `askee.map` or an executor sent the job, and a later run or round has added or replaced tasks. */
export function isContinuedPythonJob(parts: readonly EndedPart[]): boolean {
  const isFromPython = parts.every(
    ({ campaign, isNamed, names }) =>
      isNamed &&
      campaign.job?.outputDir === undefined &&
      names.values().every((name) => POSITIONS.test(name)),
  )
  return (
    isFromPython &&
    parts.some(({ names, view }, i) => i > 0 || names.size < view.tasks.length || isReordered(names))
  )
}

function isReordered(names: EndedPart['names']): boolean {
  const positions = [...names.values()].map(positionOf)
  return positions.some((position, i) => position < (positions[i - 1] ?? 0))
}

/** Lists a job's tasks. Those of a continued Python job are in the order of their items, whichever part has them. */
export function listTasksInOrder(parts: readonly EndedPart[]): ResultRow[] {
  const rows = listTasks(parts)
  return isContinuedPythonJob(parts) ? rows.sort((a, b) => positionOf(a.name) - positionOf(b.name)) : rows
}

/**
 * Returns the overview of a job for which {@link isContinuedPythonJob} holds. Its state and settings are those of the
 * first part that lacks a result, or else of the last part.
 * @returns also each task's index in the whole job, by the task's name
 */
export function mergeParts(
  id: string,
  parts: readonly EndedPart[],
): { view: Omit<CampaignOverviewView, 'tasks'>; indexes: ReadonlyMap<string, number> } {
  const views = parts.map(({ view }) => view)
  const isIncomplete = (part: EndedPart): boolean => tasksInUse(part).some(({ result }) => result === null)
  const { tasks: _, confidence: __, ...last } = (parts.find(isIncomplete) ?? (parts.at(-1) as EndedPart)).view
  const credit: Record<string, string> = {}
  for (const [node, amount] of views.flatMap((view) => Object.entries(view.credit)))
    credit[node] = String(BigInt(credit[node] ?? 0) + BigInt(amount))
  const confidence = mergeJobConfidence(parts)
  const names = parts
    .flatMap(({ names }) => [...names.values()])
    .sort((a, b) => positionOf(a) - positionOf(b))
  return {
    view: {
      ...last,
      id,
      submitted: views[0]?.submitted ?? last.submitted,
      ...(confidence && { confidence }),
      accused: views.flatMap(({ accused }) => accused),
      credit,
      attribution: Object.assign({}, ...views.map(({ attribution }) => attribution)),
    },
    indexes: new Map(names.map((name, index) => [name, index])),
  }
}

function tasksInUse({ view, names }: EndedPart): TaskView[] {
  return view.tasks.filter(({ index }) => names.has(index))
}
