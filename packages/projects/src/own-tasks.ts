/** This computer's latest verdicts in a project, by campaign. */
import { z } from 'zod'
import type { Vote } from './rating.ts'

const MAX_CAMPAIGNS = 4
const MAX_TASKS = { computed: 100, accepted: 200, rejected: 20 }

const partSchema = z.object({
  campaign: z.string(),
  /** The campaign's job, and the position of its first task in that job, once the project has reported them. */
  job: z.string(),
  offset: z.int(),
  /** The indices of tasks, oldest first. */
  accepted: z.array(z.int()),
  rejected: z.array(z.int()),
  computed: z.array(z.int()).optional(),
})
/** The most recently used first. */
export const partsSchema = z.array(partSchema)
export type Part = z.output<typeof partSchema>

export interface OwnTask {
  readonly campaign: string
  readonly task: number
  readonly state: 'running' | 'answered' | Vote['verdict']
}

/** Returns the campaign's part, which is moved or added to the front. */
export function touchPart(parts: Part[], campaign: string): Part {
  const at = parts.findIndex((one) => one.campaign === campaign)
  const [part = { campaign, job: campaign, offset: 0, accepted: [], rejected: [] }] =
    at < 0 ? [] : parts.splice(at, 1)
  parts.unshift(part)
  parts.splice(MAX_CAMPAIGNS)
  return part
}

/** Returns whether the task is new to the part. */
export function markComputed(part: Part, task: number): boolean {
  if (part.computed?.includes(task)) return false
  part.computed = [...(part.computed ?? []), task].slice(-MAX_TASKS.computed)
  return true
}

export function addVerdict(part: Part, { task, verdict }: Pick<Vote, 'task' | 'verdict'>): void {
  if (part[verdict].push(task) > MAX_TASKS[verdict]) part[verdict].shift()
}

/** Lists a job's tasks that have a verdict, and those of `unsettled` that belong to it. */
export function listOwnTasks(
  parts: readonly Part[],
  job: { readonly id: string; readonly campaign: string },
  unsettled: readonly OwnTask[],
): { index: number; state: OwnTask['state'] }[] {
  const own = parts.filter((part) => part.job === job.id || part.campaign === job.campaign)
  const states = new Map<number, OwnTask['state']>()
  for (const part of own.toReversed())
    for (const verdict of ['accepted', 'rejected'] as const)
      for (const task of part[verdict]) states.set(part.offset + task, verdict)
  for (const { campaign, task, state } of unsettled) {
    const part = own.find((one) => one.campaign === campaign)
    if (part !== undefined || campaign === job.campaign) states.set((part?.offset ?? 0) + task, state)
  }
  return [...states].map(([index, state]) => ({ index, state }))
}

const OWN_STATES = {
  fetching: 'running',
  running: 'running',
  committed: 'answered',
  revealed: 'answered',
} as const

/** The tasks that are running or await a verdict, from a worker's leases. */
export function listUnsettledTasks<
  Lease extends { readonly state: 'queued' | keyof typeof OWN_STATES; readonly task: string },
>(leases: readonly Lease[]): (Omit<Lease, 'state' | 'task'> & Pick<OwnTask, 'state' | 'task'>)[] {
  return leases.flatMap(({ state, task, ...lease }) =>
    state === 'queued'
      ? []
      : [{ ...lease, task: Number(task.split('/')[1]), state: OWN_STATES[state as keyof typeof OWN_STATES] }],
  )
}
