import { z } from 'zod'
import { get, post } from '../route.ts'
import { admissionModeSchema } from './admission.ts'
import {
  campaignSubmissionSchema,
  confidenceSchema,
  preparedProgramSchema,
  taskFailureSchema,
} from './campaigns.ts'
import { hexDigestSchema, queryInteger } from './common.ts'
import { jobLabelsSchema, taskNamesSchema } from './queue.ts'

const MAX_RUN_BYTES = 128 * 1024 * 1024
const campaign = campaignSubmissionSchema.shape

/** Options with the names, meanings and defaults of those of `askee run`. */
const runSettingsSchema = z.strictObject({
  name: jobLabelsSchema.shape.name,
  priority: campaign.priority,
  admit: admissionModeSchema.exactOptional(),
  invitation: z.string().max(255).exactOptional(),
  purpose: campaign.purpose.exactOptional(),
  kind: campaign.kind.exactOptional(),
  f: campaign.f.exactOptional(),
  engines: campaign.engines.unwrap().exactOptional(),
  assurance: campaign.assurance.unwrap().exactOptional(),
  referee: z.boolean().exactOptional(),
  refereeBudget: campaign.refereeBudget.unwrap().exactOptional(),
  /** Text such as `1h30m`, or a number of seconds. */
  time: z.union([z.string().max(255), z.number()]).exactOptional(),
  wallSeconds: z.number().exactOptional(),
  memoryMb: z.number().exactOptional(),
  outputKb: z.number().exactOptional(),
  fuel: z.number().exactOptional(),
  deadlineMinutes: z.number().positive().exactOptional(),
})
export type RunSettings = z.output<typeof runSettingsSchema>

/** A message as text and the options that it names, so that a client can spell those in its own syntax. */
const phraseSchema = z.array(
  z.union([z.string(), z.object({ option: z.string(), value: z.string().optional() })]),
)
export type Phrase = z.output<typeof phraseSchema>

const runPlanSchema = z.object({
  purpose: z.string(),
  kind: campaign.kind,
  memoryMb: z.number(),
  /** How many volunteers a task needs. */
  replicas: z.number().int(),
  maxTasks: z.number().int(),
  /** The maximum size of one content that is sent in the request, and of all of them together. */
  inlineBytes: z.number().int(),
  inlineTotalBytes: z.number().int(),
})
export type RunPlanView = z.output<typeof runPlanSchema>

const plannedRunSchema = runPlanSchema.extend({
  /** How many computers are connected. */
  peers: z.int(),
  /** Warnings about the agent itself. */
  notes: z.array(phraseSchema),
})

/** The digest of an uploaded block, or small content in base64. */
const content = campaign.inputs.element
const files = z.record(z.string(), content)
/** Milliseconds since 1970. */
const date = z.number().min(0).max(Date.UTC(2500))
/** The modification time of files, by path. */
const modified = z.record(z.string(), date)

/** A notice keeps its `key` while its causes stay the same, and is shown once. */
const noticeSchema = z.object({ key: z.string(), phrase: phraseSchema })
export type RunNotice = z.output<typeof noticeSchema>

const digest = z.string().max(64)
const position = z.int().min(0).max(99_999_999)
/** Each call's key, and its position in the job. */
const calls = z.array(z.tuple([digest, position]))

/** What the last join has told a run about its job. The first submission sets a missing `job`. */
const runViewSchema = z.strictObject({
  job: hexDigestSchema.exactOptional(),
  series: hexDigestSchema.exactOptional(),
  /** The number of positions that earlier runs have filled. */
  length: z.int().min(0),
})

/** One `map` or executor in one process. The agent never sends any of this to volunteers. */
const runSchema = z.strictObject({
  /** A random id of the process, a slash, and the number of the run. */
  run: jobLabelsSchema.shape.run.unwrap(),
  script: jobLabelsSchema.shape.script.unwrap(),
  /** The digest of all that determines the results, except for the calls, the options and the runtime. */
  work: digest,
  runtime: digest,
  /** What the calls' random numbers derive from. A run that continues a job gets the job's seed instead. */
  seed: z.string().max(128),
  /** The digest of the seeds that the script has set, if any. Random numbers from other seeds are not reused. */
  scriptSeed: digest.optional(),
  /** Whether the run may use the results of other runs. */
  resume: z.boolean(),
  view: runViewSchema,
})

const runJoinSchema = runSchema.extend({
  options: runSettingsSchema,
  /** The calls that need a result now. */
  calls,
  /** All other calls that the run has had. Needed if it has no job, or if the response asks for them. */
  earlier: calls.optional(),
  /** Whether no call will follow. */
  isComplete: z.boolean(),
  /** If the response has asked about scripts: those that do not exist on the client's computer. */
  absentScripts: z.array(z.string()).optional(),
})
export type RunJoin = z.output<typeof runJoinSchema>

/** A campaign that has results for a run. The run sends a call again if it has failed, or is not accepted. */
const reusedCampaignSchema = z.object({
  id: z.string(),
  kind: preparedProgramSchema.shape.kind,
  isRunning: z.boolean(),
  taskCount: z.int(),
  hasSameSeed: z.boolean(),
  /** Whether a value that depends on the date is accepted. */
  acceptsDates: z.boolean(),
  /** The campaign's label of that name. */
  difference: z.string().exactOptional(),
  tasks: z.array(
    z.object({
      index: z.int(),
      /** The present position of each of the task's calls, or null for one that is not wanted. */
      positions: z.array(position.nullable()),
      /** The highest value of an answer's field `draws` that is accepted. */
      maxDraws: z.int(),
    }),
  ),
})
export type ReusedCampaignView = z.output<typeof reusedCampaignSchema>

/** The first two types ask the client to repeat the request with `earlier`, or with `absentScripts`. */
const runJoinViewSchema = z.discriminatedUnion('type', [
  z.object({ type: z.literal('earlier-calls') }),
  z.object({ type: z.literal('scripts'), paths: z.array(z.string()) }),
  z.object({
    type: z.literal('joined'),
    view: runViewSchema,
    seed: z.string(),
    /** For the submissions of these calls. */
    seen: z.int(),
    /** Whether other runs have sent any of the calls. If not, later calls can be submitted without a join. */
    hasEarlier: z.boolean(),
    /** The ended campaigns come first. */
    reused: z.array(reusedCampaignSchema),
    notices: z.array(noticeSchema),
  }),
])
export type RunJoinView = z.output<typeof runJoinViewSchema>

const runContinuationSchema = runSchema.extend({
  /** From the join of these calls, or 0. */
  seen: z.int().min(0),
  /** The campaigns that may have had these calls until now, and why their results were not accepted. */
  replaces: z.array(hexDigestSchema),
  causes: z.array(z.enum(['failure', 'draws', 'date'])).max(3),
})
export type RunContinuation = z.output<typeof runContinuationSchema>

const runSubmissionSchema = z.strictObject({
  options: runSettingsSchema,
  idempotencyKey: campaign.idempotencyKey,
  job: jobLabelsSchema.pick({ id: true, owner: true, unchecked: true }).optional(),
  taskNames: campaign.taskNames,
  /** Lets a later run continue the job. Its `view` takes the place of `job.id`. */
  continuation: runContinuationSchema.optional(),
  /** The digest of a compiler's output, or a WASI program that `askee runtime --store` has prepared. */
  program: z.union([hexDigestSchema, campaignSubmissionSchema.pick({ module: true, shared: true })]),
  /** What the queue shows as the program. Default: the first of `args`. */
  label: jobLabelsSchema.shape.program,
  /** The command line, starting with the program's name. */
  args: z.array(z.string()),
  env: z.record(z.string(), z.string()).optional(),
  /** The files that every task has, by path. */
  files: files.optional(),
  modified: modified.optional(),
  /** When the first task starts. Each further one starts a second later. Default: now. */
  date: date.optional(),
  /** A compiled program's time zone, as a value of the variable `TZ`. Default: the agent's. */
  zone: z.string().max(1024).optional(),
  tasks: z
    .array(
      z.strictObject({
        /** Replaces the common command line. */
        args: z.array(z.string()).optional(),
        stdin: content.optional(),
        files: files.optional(),
        modified: modified.optional(),
        /** Seeds the task's random numbers. Default: derived from `idempotencyKey` and the task's index. */
        seed: z.hex().length(16).optional(),
        /** The positions of the task's calls in the job, from which it gets its name. */
        positions: z.array(position).optional(),
        /** With `continuation`: the key of each call, or empty for one that must not be reused. */
        keys: z.array(digest).optional(),
      }),
    )
    .min(1),
})
export type RunSubmission = z.output<typeof runSubmissionSchema>

const submittedRunSchema = z.object({
  /** The campaign's ID. */
  id: z.string(),
  kind: preparedProgramSchema.shape.kind,
  replicas: z.number().int(),
  warnings: z.array(z.string()),
  /** Remarks for the user, such as who can read the data. */
  notes: z.array(phraseSchema).optional(),
  notices: z.array(noticeSchema).optional(),
  /** What to tell the user about each trap and each cause of a failure. */
  advice: z.record(z.string(), z.string()),
  /** The same advice as data. The errors of these routes have such a `phrase` too. */
  advicePhrases: z.record(z.string(), phraseSchema).optional(),
})
export type SubmittedRunView = z.output<typeof submittedRunSchema>

const runReportSchema = z.object({
  notices: z.array(noticeSchema),
  /** Those about the whole project, such as alarms and expiries. */
  projectNotices: z.array(noticeSchema),
  /** How far the campaign has come, unless a notice says why it does not advance. */
  progress: z.string().optional(),
  /** The first failure of a task at a volunteer. The submission's response has advice for its code or its cause. */
  failure: taskFailureSchema.optional(),
  /** The number of results so far. */
  answers: z.int(),
  /** Whether a volunteer has reported progress on an unfinished task, and the campaign is not held. */
  isComputing: z.boolean(),
  /** Blocks that were damaged on the agent's disk. Repeating the submission with its data restores them. */
  lostBlocks: z.array(z.string()),
})
export type RunReportView = z.output<typeof runReportSchema>

/** Routes for clients in other languages, which leave defaults, limits, input encoding and advice to the agent. */
export const runRoutes = {
  /** @throws AskeeError `job/which-invitation`, `job/which-kind`, `job/limit` */
  planRun: post('/v1/runs/plan', {
    summary: 'Checks the options of a run, and resolves their defaults',
    body: runSettingsSchema,
    response: plannedRunSchema,
  }),
  /** @throws AskeeError those of `planRun` */
  joinRun: post('/v1/runs/join', {
    summary: "Finds the job that a script's calls continue, and the results that it reuses",
    body: runJoinSchema,
    maxBodyBytes: MAX_RUN_BYTES,
    response: runJoinViewSchema,
  }),
  /** @throws AskeeError those of `planRun`, `job/too-many-inputs`, `job/input`, `job/changed`, `control/unknown-block` */
  submitRun: post('/v1/runs', {
    summary: 'Submits command lines as a campaign, with the defaults of askee run',
    body: runSubmissionSchema,
    maxBodyBytes: MAX_RUN_BYTES,
    response: submittedRunSchema,
  }),
  runNotices: get('/v1/runs/:id/notices', {
    summary:
      'What to tell the user who waits for a campaign: why it does not advance, and why volunteers fail',
    /** `idleMs`: for how long no result has arrived, or 0 if one has since the last request. */
    query: z.strictObject({ idleMs: queryInteger(0, Number.MAX_SAFE_INTEGER).default(0) }),
    response: z.object({ notices: z.array(noticeSchema) }),
    client: (send) => (id: string, idleMs: number) => send({ params: { id }, query: { idleMs } }),
  }),
  /** @throws AskeeError `compute/unknown-campaign`, `compute/ambiguous-campaign` */
  findRun: get('/v1/runs/find', {
    summary: 'The campaigns of the job with a name or the beginning of an id, as askee results selects it',
    query: z.strictObject({ job: z.string() }),
    response: z.object({
      /** Oldest first. A task that was submitted without a name has its index as its name. */
      campaigns: z.array(z.object({ id: z.string(), job: jobLabelsSchema, names: taskNamesSchema })),
      /** The names of the tasks in use, in the order of the job's table. */
      order: z.array(z.string()),
      notes: z.array(phraseSchema),
    }),
  }),
  runReport: get('/v1/runs/:id/report', {
    summary: "The notices of a campaign with its progress, its failures, and the project's warnings",
    /** `answers`: the number in the last response. `idleMs`: for how long it has not risen. */
    query: z.strictObject({
      idleMs: queryInteger(0, Number.MAX_SAFE_INTEGER).default(0),
      answers: queryInteger(0, Number.MAX_SAFE_INTEGER).default(0),
    }),
    response: runReportSchema,
  }),
  runConfidence: get('/v1/runs/:id/confidence', {
    summary: "How thoroughly the results of a campaign's whole job were verified, or null without a referee",
    /** What only the client knows: that results may be wrong although nobody lied, or that all have failed. */
    query: z.strictObject({ doubt: z.enum(['warnings', 'no-success']).optional() }),
    response: z.object({ confidence: confidenceSchema.nullable() }),
  }),
  peerFeatures: get('/v1/runs/peer-features', {
    summary: 'Whether a sample of the connected peers accepts outputs above 16 MiB',
    response: z.object({ largeOutputs: z.boolean() }),
  }),
}
