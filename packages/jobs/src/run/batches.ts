/**
 * Submits each task of a run once. Before a batch is sent, its tasks are recorded as pending, with the batch's idempotency key.
 * A later run adopts the campaign that has this key, or sends the batch again with the same key.
 */
import type { CampaignSummaryView } from '@askee/client'
import { MIB } from '@askee/core/units'
import { MAX_INLINE_INPUT_BYTES, MAX_INLINE_TOTAL_BYTES } from '../campaign/inputs.ts'
import { createIdempotencyKey, MAX_CAMPAIGN_TASKS } from '../campaign/send.ts'
import type { PlannedTask } from '../planning/tasks.ts'
import type { RunRecord, RunRecordEntry } from '../results/record.ts'

/** The tasks of one campaign, in order. */
export interface Batch {
  readonly idempotencyKey: string
  readonly tasks: readonly PlannedTask[]
}

/** Records the campaigns that the agent created for an earlier run, which ended before it could record them. */
export function adoptCampaigns(record: RunRecord, campaigns: readonly CampaignSummaryView[]): void {
  const byKey = new Map(campaigns.map((campaign) => [campaign.idempotencyKey, campaign]))
  record.save(
    [...record.entries].flatMap(([name, { idempotencyKey, ...entry }]) => {
      const campaign = idempotencyKey === undefined ? undefined : byKey.get(idempotencyKey)
      // The key may have been used again for only the first tasks of its batch.
      const isIncluded = campaign !== undefined && entry.index < campaign.tasks
      return isIncluded ? [[name, { ...entry, campaign: campaign.id }] as const] : []
    }),
  )
}

/**
 * Rebuilds the batches that an earlier run may have sent. The agent may still be creating their campaigns.
 * @param entryOf a task's record entry, if it was made for the same work, verification and limits
 */
export function findPendingBatches(
  unsent: readonly PlannedTask[],
  entryOf: (task: PlannedTask) => RunRecordEntry | undefined,
  campaigns: readonly CampaignSummaryView[],
): Batch[] {
  const used = new Set(campaigns.map(({ idempotencyKey }) => idempotencyKey))
  const indexOf = (task: PlannedTask): number => entryOf(task)?.index ?? 0
  return [...Map.groupBy(unsent, (task) => entryOf(task)?.idempotencyKey)].flatMap(
    ([idempotencyKey, tasks]) => {
      if (idempotencyKey === undefined || used.has(idempotencyKey)) return []
      tasks.sort((a, b) => indexOf(a) - indexOf(b))
      // Results are matched by index, so a key fits only if every task keeps its place.
      return tasks.every((task, index) => indexOf(task) === index) ? [{ idempotencyKey, tasks }] : []
    },
  )
}

/** If a job has more unread input than this, its first tasks get a campaign of their own, and run while the others are sent. */
const MIN_PIPELINED_BYTES = 128 * MIB
/** The unread input of such a first campaign, and the factor by which each further campaign is larger. */
const FIRST_BATCH_BYTES = 32 * MIB
const BATCH_GROWTH = 6

/** Splits tasks into new batches that respect a campaign's limits on task count and inline input size. */
export function splitIntoBatches(tasks: readonly PlannedTask[]): Batch[] {
  const unreadBytesOf = ({ digest, length }: PlannedTask): number => (digest === '' ? length : 0)
  const isPipelined = tasks.reduce((sum, task) => sum + unreadBytesOf(task), 0) > MIN_PIPELINED_BYTES
  const batches: PlannedTask[][] = []
  let remainingBytes = 0
  let remainingUnread = 0
  for (const task of tasks) {
    const { input, cells } = task.job
    const described = [task.name, input.path, ...cells.map(({ text }) => text)]
    const inline =
      Buffer.byteLength(JSON.stringify(described)) + (task.length <= MAX_INLINE_INPUT_BYTES ? task.length : 0)
    const last = batches.at(-1)
    const fits = inline <= remainingBytes && remainingUnread > 0
    if (last !== undefined && last.length < MAX_CAMPAIGN_TASKS && fits) last.push(task)
    else {
      remainingUnread = isPipelined ? FIRST_BATCH_BYTES * BATCH_GROWTH ** batches.length : Infinity
      batches.push([task])
      remainingBytes = MAX_INLINE_TOTAL_BYTES
    }
    remainingBytes -= inline
    remainingUnread -= unreadBytesOf(task)
  }
  return batches.map((batch) => ({ idempotencyKey: createIdempotencyKey(), tasks: batch }))
}
