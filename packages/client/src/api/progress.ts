import { z } from 'zod'
import { get } from '../route.ts'
import { type CampaignOverviewView, campaignSchema, taskSchema } from './campaigns.ts'

/** Possible bucket widths in seconds. Each divides the next, so that narrow buckets can be merged into wider ones. */
const BUCKET_WIDTHS = [1, 5, 10, 30, 60, 300, 600, 1800, 3600, 10_800, 21_600, 43_200, 86_400, 604_800]
const MAX_BUCKETS = 40
/** The remaining time is estimated from this many of the most recent buckets. */
const PACE_BUCKETS = 12

/** Result counts over time as `[start, count]` buckets, aligned to `bucketMs`. Empty buckets are omitted. */
export const throughputSchema = z.object({
  bucketMs: z.number(),
  buckets: z.array(z.tuple([z.number(), z.number()])),
})
export type ThroughputView = z.output<typeof throughputSchema>

/**
 * Sums several throughput series, using the narrowest bucket width that spans them in about forty buckets.
 * @param covering additional timestamps that the span must include
 */
export function mergeThroughput(
  series: readonly ThroughputView[],
  covering: readonly number[] = [],
): ThroughputView {
  const all = series.flatMap(({ buckets }) => buckets)
  const times = [...covering, ...all.map(([at]) => at)]
  const span = Math.max(...times) - Math.min(...times)
  const needed = Math.max(span / MAX_BUCKETS, ...series.map(({ bucketMs }) => bucketMs))
  const bucketMs =
    1000 * (BUCKET_WIDTHS.find((width) => 1000 * width >= needed) ?? Math.max(...BUCKET_WIDTHS))
  const sums = new Map<number, number>()
  for (const [at, results] of all) {
    const start = at - (at % bucketMs)
    sums.set(start, (sums.get(start) ?? 0) + results)
  }
  return { bucketMs, buckets: [...sums].sort(([a], [b]) => a - b) }
}

/**
 * Estimates the remaining time from the recent result rate, or from the average rate if no result came recently.
 * Returns undefined before the first result.
 */
export function estimateRemainingTime(
  series: readonly ThroughputView[],
  { start, done, open }: { readonly start: number; readonly done: number; readonly open: number },
  now: number,
): number | undefined {
  const { bucketMs, buckets } = mergeThroughput(series, [start, now])
  const since = (Math.floor(now / bucketMs) - PACE_BUCKETS + 1) * bucketMs
  const recent = buckets.reduce((sum, [at, results]) => (at >= since ? sum + results : sum), 0)
  if (recent > 0) return (open * (now - Math.max(start, since))) / recent
  return done === 0 ? undefined : (open * (now - start)) / done
}

const campaignProgressSchema = z.object({
  throughput: throughputSchema,
  /** The decided tasks whose program trapped or exited with an error. The first few of each cause have the end of `stderr`. */
  errors: z.array(
    z.object({ index: z.number().int(), exitCode: z.number().nullable(), stderr: z.string().optional() }),
  ),
  /** Always true. A client of 0.7.0 requires the field. */
  isComplete: z.boolean(),
})
export type CampaignProgressView = z.output<typeof campaignProgressSchema>

const taskStatusSchema = taskSchema
  .pick({ state: true, provisional: true, answered: true, failure: true, corrected: true, withdrawn: true })
  .extend({ trap: z.string().nullable() })
export type TaskStatusView = z.output<typeof taskStatusSchema>

/** A campaign's tasks in a few bytes each. */
const packedTasksSchema = z.object({
  /** Each distinct status once. */
  statuses: z.array(taskStatusSchema),
  /** For each task, the index of its status. */
  statusIndexes: z.array(z.number()),
  /** For each task, the reported CPU time of its result or of its most advanced replica; 0 if there is none. */
  cpuTimesMs: z.array(z.number()),
})

type PackableTask = Omit<TaskStatusView, 'trap'> &
  Pick<CampaignOverviewView['tasks'][number], 'cpuTimeMs' | 'progress'> & {
    readonly result: { readonly trap: string | null } | null
  }

export function packTasks(tasks: readonly PackableTask[]): z.output<typeof packedTasksSchema> {
  const statuses: TaskStatusView[] = []
  const indexes = new Map<string, number>()
  const statusIndexes = tasks.map(
    ({ state, provisional, answered, failure, corrected, withdrawn, result }) => {
      const status = {
        state,
        provisional,
        answered,
        failure,
        corrected,
        withdrawn,
        trap: result?.trap ?? null,
      }
      const key = JSON.stringify(status)
      const index = indexes.get(key) ?? statuses.push(status) - 1
      indexes.set(key, index)
      return index
    },
  )
  const cpuTimesMs = tasks.map(({ cpuTimeMs, progress }) => cpuTimeMs ?? progress?.cpuTimeMs ?? 0)
  return { statuses, statusIndexes, cpuTimesMs }
}

const compactCampaignSchema = campaignSchema
  .omit({ credit: true, attribution: true, accused: true })
  .extend({ tasks: packedTasksSchema })
export type CompactCampaignView = z.output<typeof compactCampaignSchema>

const runningProgressSchema = z.object({
  lease: z.string(),
  campaign: z.string(),
  /** The task's CPU time on this machine. Its limit, `limitMs`, is omitted until the task has run for a second. */
  cpuTimeMs: z.number(),
  limitMs: z.number().optional(),
  /** The task's work so far as a fraction of the median work of the campaign's finished tasks. Null if none has finished. */
  estimate: z.number().nullable(),
  /** The campaign's progress as reported by its requester. Null if the requester is unreachable. */
  status: z.object({ tasks: z.number().int(), decided: z.number().int() }).nullable(),
})
export type RunningTaskProgressView = z.output<typeof runningProgressSchema>

const resultPreviewSchema = z.object({
  /** The first files of the result, named as in an output folder. `text` is untrusted, and null for a binary file. */
  files: z.array(z.object({ path: z.string(), size: z.int(), text: z.string().nullable() })),
  /** False if a file is omitted, binary or cut off. */
  isComplete: z.boolean(),
})
export type ResultPreviewView = z.output<typeof resultPreviewSchema>

/** Routes for the progress of campaigns and running tasks. */
export const progressRoutes = {
  campaignProgress: get('/v1/campaigns/:id/progress', {
    summary: "A campaign's results over time, and the error output of its failed tasks",
    response: campaignProgressSchema,
  }),
  compactCampaign: get('/v1/campaigns/:id/compact', {
    summary: 'One campaign with only the status of each task, small enough to poll',
    response: compactCampaignSchema,
  }),
  resultPreview: get('/v1/campaigns/:id/preview', {
    summary: "The beginning of one task's output, error output and files",
    query: z.strictObject({ task: z.coerce.number().int().min(0) }),
    response: resultPreviewSchema,
    client: (send) => (id: string, task: number) => send({ params: { id }, query: { task } }),
  }),
  runningProgress: get('/v1/state/progress', {
    summary: 'How far the tasks that run on this computer and their campaigns are',
    response: z.array(runningProgressSchema),
  }),
}
