import { z } from 'zod'
import { get } from '../route.ts'
import { campaignSchema, taskFailureSchema, taskSchema } from './campaigns.ts'
import { throughputSchema } from './progress.ts'

/** An `answered` task waits for another computer's answer. A task has `failed` if its program did, or if no computer could run it. */
export const JOB_TASK_STATES = [
  'accepted',
  'answered',
  'running',
  'pending',
  'failed',
  'undecidable',
] as const
const stateSchema = z.enum(JOB_TASK_STATES)
export type JobTaskState = z.output<typeof stateSchema>

const querySchema = z.strictObject({
  /** Lists only the tasks in this state, or those whose result was corrected or withdrawn. */
  filter: z.enum([...JOB_TASK_STATES, 'corrected']).optional(),
  /** Lists only the tasks of this square of the picture. */
  square: z.coerce.number().int().min(0).optional(),
  limit: z.coerce.number().int().min(0).max(1_000_000).default(10),
})
export type JobTasksQuery = z.output<typeof querySchema>

const jobTaskSchema = taskSchema
  .pick({ index: true, cpuTimeMs: true, corrected: true, withdrawn: true })
  .extend({
    campaign: z.string(),
    /** The name of the task's result file, if it has one. */
    name: z.string().optional(),
    state: stateSchema,
    provisional: z.boolean().optional(),
    hasOutput: z.boolean(),
    /** The untrusted beginning of a small text result, on one line. It is given once the job has ended. */
    answer: z.string().optional(),
  })
export type JobTaskView = z.output<typeof jobTaskSchema>

/** The tasks that failed for one cause. */
const failureGroupSchema = z.object({
  cause: z.enum([...taskFailureSchema.shape.cause.options, 'output', 'trap', 'exit', 'rejected']),
  /** The error code, the trap or the exit code. */
  code: z.string(),
  /** The most CPU time that one of them used. */
  cpuTimeMs: z.number().optional(),
  /** False if they may yet succeed. */
  isFinal: z.boolean(),
  count: z.int(),
  /** What may help, in the words of `askee run`. */
  advice: z.array(z.string()).default([]),
  /** The first few, some with the end of their error output. */
  tasks: z.array(jobTaskSchema.pick({ index: true, name: true }).extend({ stderr: z.string().optional() })),
})
export type FailureGroupView = z.output<typeof failureGroupSchema>

const jobTasksSchema = z.object({
  /** Oldest first. */
  campaigns: z.array(
    campaignSchema
      .omit({ tasks: true, credit: true, accused: true })
      .extend({ throughput: throughputSchema }),
  ),
  /** A task that was sent again counts once. */
  counts: z.record(z.enum([...JOB_TASK_STATES, 'all', 'provisional', 'outputs']), z.int()),
  /** All tasks in order, in a few hundred squares of `size` tasks at most. Each square counts its tasks by state. */
  picture: z.object({ size: z.int(), squares: z.array(z.partialRecord(stateSchema, z.int())) }),
  failures: z.array(failureGroupSchema),
  /** The first of the tasks that match the query, failed ones first. */
  tasks: z.array(jobTaskSchema),
  matches: z.int(),
})
export type JobTasksView = z.output<typeof jobTasksSchema>

/** Routes for a job's page. Their responses do not grow with the number of tasks. */
export const jobTaskRoutes = {
  campaignTasks: get('/v1/campaigns/:id/tasks', {
    summary:
      "The tasks of a campaign's whole job: their counts, their picture, their failures and the first few",
    query: querySchema,
    response: jobTasksSchema,
    client: (send) => (id: string, query: JobTasksQuery) => send({ params: { id }, query }),
  }),
  jobTasks: get('/v1/jobs/:id/tasks', {
    summary: 'The tasks of a job: their counts, their picture, their failures and the first few',
    query: querySchema,
    response: jobTasksSchema,
    client: (send) => (id: string, query: JobTasksQuery) => send({ params: { id }, query }),
  }),
}
