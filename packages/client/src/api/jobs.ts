import { purposeSchema, TASK_KINDS } from '@askee/consent/terms'
import { z } from 'zod'
import { get, post } from '../route.ts'
import { MAX_CAMPAIGN_NAME_LENGTH } from './queue.ts'

const UPLOAD_PIECE_BYTES = 4 * 1024 * 1024

/** The role of a job's file: the `program`, one of the `inputs` (one task each), or `shared` by all tasks. */
const role = z.enum(['program', 'inputs', 'shared'])
export type JobFileRole = z.output<typeof role>

/** Relative path of a job's file, with `/` separators. No segment may start with a dot, to prevent path traversal. */
const jobFilePath = z
  .string()
  .max(1024)
  .refine(
    (path) => path.split('/').every((name) => /^[^.\\\p{Cc}][^\\\p{Cc}]*$/u.test(name)),
    'expected a relative path without hidden names, backslashes or control characters',
  )

const argument = z
  .string()
  .max(4096)
  .refine((word) => !word.includes('\0'), 'expected no NUL character')
/** The program's arguments. They may contain the placeholders of `askee run`, but are never parsed as its options. */
const args = z.array(argument).max(256)

export const jobSettingsSchema = z.strictObject({
  args,
  purpose: purposeSchema,
  kind: z.enum(TASK_KINDS),
  f: z.number().int().min(0).max(10),
})
export type JobSettings = z.output<typeof jobSettingsSchema>

/** The job's name in the queue, which volunteers do not see. It is not one of the stored settings. */
const name = z.string().min(1).max(MAX_CAMPAIGN_NAME_LENGTH).optional()

const jobSummarySchema = z.object({
  id: z.string(),
  name,
  created: z.number(),
  /** The job's state. It is `running` while the agent sends its tasks and collects their results. */
  state: z.enum(['draft', 'running', 'ended']),
  /** The file name of the job's program, or null in a draft. */
  program: z.string().nullable(),
  settings: jobSettingsSchema.nullable(),
  /** IDs of the campaigns that the job has submitted, oldest first. */
  campaigns: z.array(z.string()),
  tasks: z.number().int(),
  /** The number of tasks whose output is stored, including failed tasks. */
  collected: z.number().int(),
  failed: z.number().int(),
})
export type JobSummaryView = z.output<typeof jobSummarySchema>

const jobSchema = jobSummarySchema.extend({
  /** The name of each task's result, by campaign ID and task index. A resubmitted task is listed only in its last campaign. */
  names: z.record(z.string(), z.record(z.string(), z.string())),
  /** Whether each task has an input file. */
  hasInputs: z.boolean(),
  /** Whether the last run ended with an error of its own, such as a refused submission. `log` has the reason. */
  isAborted: z.boolean().optional(),
  /** The last messages of the run. */
  log: z.string(),
})
export type JobView = z.output<typeof jobSchema>

const trialSchema = z.object({
  succeeded: z.boolean(),
  /** The first part of the program's standard output. */
  output: z.string(),
  /** The last part of the program's standard error, with the messages of the run. */
  log: z.string(),
  /** The names of the files that the program created. A long list is cut off. */
  files: z.array(z.string()),
})
export type JobTrialRunView = z.output<typeof trialSchema>

function toUpload(blob: Blob) {
  async function* pieces(): AsyncGenerator<Uint8Array> {
    for (let at = 0; at < blob.size; at += UPLOAD_PIECE_BYTES)
      yield new Uint8Array(await blob.slice(at, at + UPLOAD_PIECE_BYTES).arrayBuffer())
  }
  return { length: blob.size, pieces: pieces(), blob }
}

/**
 * Routes for jobs. A job does what `askee run` does, on uploaded files. Jobs exist for clients that are not allowed to name paths on this
 * machine, such as the dashboard. Once a job has submitted a campaign, only its inputs can be replaced.
 */
export const jobRoutes = {
  createJob: post('/v1/jobs', {
    summary: 'Creates an empty draft of a job',
    response: z.object({ id: z.string() }),
  }),
  jobs: get('/v1/jobs', {
    summary: 'Jobs that were started, newest first',
    response: z.array(jobSummarySchema),
  }),
  job: get('/v1/jobs/:id', {
    summary: 'One job with the names of its tasks',
    response: jobSchema,
  }),
  /** @throws AskeeError `job/busy`, `job/sent`, `job/file` */
  addJobFile: post('/v1/jobs/:id/files', {
    summary: 'Adds a streamed file to a job',
    query: z.strictObject({ role, path: jobFilePath }),
    body: 'stream',
    client: (send) => (id: string, role: JobFileRole, path: string, blob: Blob) =>
      send({ params: { id }, query: { role, path }, body: toUpload(blob) }),
  }),
  clearJobFiles: post('/v1/jobs/:id/clear', {
    summary: "Removes a job's program, inputs or shared files",
    body: z.strictObject({ role }),
  }),
  tryJob: post('/v1/jobs/:id/try', {
    summary: "Runs a job's first input on this computer while the request lasts",
    body: z.strictObject({ args }),
    response: trialSchema,
    client: (send) => (id: string, args: readonly string[], signal?: AbortSignal) =>
      send({ params: { id }, body: { args: [...args] }, signal }),
  }),
  /** The job continues after a restart of the agent. */
  startJob: post('/v1/jobs/:id/start', {
    summary: 'Sends the tasks of a job that have no result, and collects the results',
    body: jobSettingsSchema.extend({ name }),
  }),
  /** @throws AskeeError `job/unsent` */
  retryJob: post('/v1/jobs/:id/retry', {
    summary: 'Sends the failed tasks of a job again, as `askee run --retry-failed` does',
  }),
  /** @throws AskeeError `job/unsent` */
  changeJobVerification: post('/v1/jobs/:id/verification', {
    summary: 'Changes how many computers must agree. After a decrease, the answers so far count',
    body: z.strictObject({ f: z.number().int().min(0).max(10) }),
  }),
  /** @throws AskeeError `job/file` if no task of this name has an input */
  replaceJobInput: post('/v1/jobs/:id/input', {
    summary: "Replaces the input of a job's task with a streamed file, and sends that task again",
    query: z.strictObject({ task: z.string().max(4096) }),
    body: 'stream',
    client: (send) => (id: string, task: string, blob: Blob) =>
      send({ params: { id }, query: { task }, body: toUpload(blob) }),
  }),
  copyJob: post('/v1/jobs/:id/copy', {
    summary: 'Creates a draft with the program, inputs and shared files of a job',
    response: z.object({ id: z.string() }),
  }),
  stopJob: post('/v1/jobs/:id/stop', {
    summary: 'Ends a job and its campaigns; collected results are kept',
  }),
  deleteJob: post('/v1/jobs/:id/delete', {
    summary: 'Ends a job and deletes its files and results',
  }),
  jobResults: get('/v1/jobs/:id/results', {
    summary: "A ZIP archive of a job's output folder",
    response: 'bytes',
    client: (send) => async (id: string) => (await send({ params: { id } })).parts(),
  }),
  jobTable: get('/v1/jobs/:id/table', {
    summary: "A job's `results.csv`, with one row for each task, and short answers in a last column",
    response: 'bytes',
    client: (send) => async (id: string) => (await send({ params: { id } })).parts(),
  }),
}
