import { z } from 'zod'
import { get, post } from '../route.ts'
import { admissionModeSchema } from './admission.ts'
import { campaignSubmissionSchema, preparedProgramSchema } from './campaigns.ts'
import { hexDigestSchema, queryInteger } from './common.ts'
import { jobLabelsSchema } from './queue.ts'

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

/** The digest of an uploaded block, or small content in base64. */
const content = campaign.inputs.element
const files = z.record(z.string(), content)

const runSubmissionSchema = z.strictObject({
  options: runSettingsSchema,
  idempotencyKey: campaign.idempotencyKey,
  job: jobLabelsSchema.pick({ id: true, owner: true }).optional(),
  taskNames: campaign.taskNames,
  /** The digest of a compiler's output, or a WASI program that `askee runtime --store` has prepared. */
  program: z.union([hexDigestSchema, campaignSubmissionSchema.pick({ module: true, shared: true })]),
  /** What the queue shows as the program. Default: the first of `args`. */
  label: jobLabelsSchema.shape.program,
  /** The command line, starting with the program's name. */
  args: z.array(z.string()),
  env: z.record(z.string(), z.string()).optional(),
  /** The files that every task has, by path. */
  files: files.optional(),
  tasks: z
    .array(
      z.strictObject({
        /** Replaces the common command line. */
        args: z.array(z.string()).optional(),
        stdin: content.optional(),
        files: files.optional(),
        /** Seeds the task's random numbers. Default: derived from `stdin` and `files`. */
        seed: z.hex().length(16).optional(),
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
  /** What to tell the user about each trap and each cause of a failure. */
  advice: z.record(z.string(), z.string()),
  /** The same advice as data. The errors of these routes have such a `phrase` too. */
  advicePhrases: z.record(z.string(), phraseSchema).optional(),
})
export type SubmittedRunView = z.output<typeof submittedRunSchema>

/** Routes for clients in other languages, which leave defaults, limits, input encoding and advice to the agent. */
export const runRoutes = {
  /** @throws AskeeError `job/which-invitation`, `job/which-kind`, `job/limit` */
  planRun: post('/v1/runs/plan', {
    summary: 'Checks the options of a run, and resolves their defaults',
    body: runSettingsSchema,
    response: runPlanSchema,
  }),
  /** @throws AskeeError those of `planRun`, `job/too-many-inputs`, `job/input`, `control/unknown-block` */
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
    /** A notice keeps its `key` while its causes stay the same. */
    response: z.object({ notices: z.array(z.object({ key: z.string(), phrase: phraseSchema })) }),
    client: (send) => (id: string, idleMs: number) => send({ params: { id }, query: { idleMs } }),
  }),
  peerFeatures: get('/v1/runs/peer-features', {
    summary: 'Whether a sample of the connected peers accepts outputs above 16 MiB',
    response: z.object({ largeOutputs: z.boolean() }),
  }),
}
