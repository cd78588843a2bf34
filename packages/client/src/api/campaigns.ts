import { purposeSchema, TASK_KINDS } from '@askee/consent/terms'
import { AskeeError, type Digest } from '@askee/core'
import { z } from 'zod'
import { get, post } from '../route.ts'
import { decodeLines } from '../transport.ts'
import { admissionModeSchema } from './admission.ts'
import {
  type CampaignSelection,
  campaignSelectionSchema,
  listSelectedCampaigns,
} from './campaign-selection.ts'
import { decimalStringSchema, hexDigestSchema, reasonSchema } from './common.ts'
import {
  campaignChangeSchema,
  campaignScheduleSchema,
  jobLabelsSchema,
  queueEntrySchema,
  rejectionSchema,
  taskNamesSchema,
  taskRowsSchema,
  volunteerCountsSchema,
} from './queue.ts'

/** Maximum size of a module or input that is uploaded in a single, unstreamed request. */
const MAX_BLOCK_BYTES = 64 * 1024 * 1024
const MAX_PROGRAM_BYTES = 256 * 1024 * 1024
/** Shared data is read and sent in pieces of this size. */
const UPLOAD_PIECE_BYTES = 4 * 1024 * 1024
/** Maximum length of an inline input: 16 KiB in base64. */
const MAX_INLINE_CHARACTERS = 21_848
const kinds = z.enum(TASK_KINDS)

const enginePolicy = z.enum(['any', 'diverse'])
const assurance = z.enum(['strict', 'audited', 'adaptive'])
const offence = z.enum(['wrong-result', 'broken-commitment'])

export const taskResourcesSchema = z.strictObject({
  fuel: decimalStringSchema,
  memoryBytes: z.number().int().positive(),
  outputBytes: z.number().int().min(0),
  wallTimeMs: z.number().int().positive(),
})

/** A reference to shared data that was uploaded to the agent. */
const sharedSchema = z.strictObject({ digest: hexDigestSchema, bytes: z.number().int().positive() })

/** The part of `SharedImageReader` in @askee/sandbox that an upload needs. */
interface SharedSource {
  readonly size: number
  read(offset: number, length: number): Promise<Uint8Array>
}

export const campaignSubmissionSchema = z.strictObject({
  /** The campaign's purpose. It must equal one of the purposes in a volunteer's consent. */
  purpose: purposeSchema,
  kind: kinds,
  /** The digest of the module. Upload the module as a block first, and likewise every input that is given by its digest. */
  module: hexDigestSchema,
  inputs: z
    .array(z.union([hexDigestSchema, z.strictObject({ base64: z.base64().max(MAX_INLINE_CHARACTERS) })]))
    .min(1)
    .max(100_000),
  /** Data that every task can read, as `POST /v1/shared` returned it. */
  shared: sharedSchema.optional(),
  resources: taskResourcesSchema,
  f: z.number().int().min(0).max(10),
  /** The engine policy. With `diverse`, each result must be confirmed on at least two different engines. */
  engines: enginePolicy.default('any'),
  /**
   * How tasks are replicated. `strict`: on 2f+1 nodes. `audited`: on f+1 nodes, with random audits. `adaptive`: on f+1
   * nodes, or on a single node that this requester trusts.
   */
  assurance: assurance.default('strict'),
  /** Whether this node settles disagreements and audits results. If not, the majority decides. Default: `true`. */
  referee: z.boolean().optional(),
  /** The share of the computations that this node may do itself as referee, in percent. Default: 3. */
  refereeBudget: z.number().min(0).max(100).optional(),
  /** With `adaptive` assurance: the maximum number of unreplicated results that may await confirmation at the same time. */
  provisional: z.number().int().min(0).max(100_000).default(1000),
  /** The digest of a checker module that runs locally on each result. A result that passes is final. */
  check: hexDigestSchema.optional(),
  /** Requires a zero-knowledge proof that the volunteer knows the factors of the input number. Not allowed with `check`. */
  prove: z.enum(['factors']).optional(),
  /** Whether volunteers must sign a claim that they sandbox tasks and run this version or a newer one. */
  claims: z.boolean().default(false),
  /** Time allowed for the whole campaign, at most 90 days. */
  deadlineMs: z.number().int().positive(),
  /**
   * What `deadlineMs` counts from. `submission` (default): the campaign's submission. `progress`: the last time that any task
   * made progress; the campaign then lasts at most 90 days.
   */
  deadlineFrom: z.enum(['submission', 'progress']).optional(),
  /**
   * Whether volunteers must allow the full `resources`. `required` (default): only volunteers who do get tasks. `ceilings`:
   * volunteers who allow less memory or time still get the tasks that fit within their limits.
   */
  limits: z.enum(['required', 'ceilings']).optional(),
  /**
   * With `limits: 'ceilings'`: the fixed limits that the inner manifest states. The
   * memory limit applies only to WASI programs. Default: `resources`.
   */
  baseline: taskResourcesSchema.pick({ memoryBytes: true, wallTimeMs: true }).optional(),
  minReputation: z.number().min(0).max(1),
  /** Who may take part. Default: as in the job's earlier campaigns, or else the project's mode. */
  admission: admissionModeSchema.optional(),
  job: jobLabelsSchema.optional(),
  ...campaignScheduleSchema.shape,
  taskNames: taskNamesSchema.exactOptional(),
  /** What `POST /v1/runs` stores, so that a later run finds the tasks' calls. */
  calls: z
    .strictObject({ run: z.string(), keys: z.array(z.string()), description: z.string() })
    .exactOptional(),
  taskRows: taskRowsSchema.exactOptional(),
  /** Makes the request safe to repeat: all requests with one key return the first one's campaign, whatever their other fields. */
  idempotencyKey: z.string().min(1).max(255).exactOptional(),
})
export type CampaignSubmission = z.input<typeof campaignSubmissionSchema>

/** The query for uploading a program: the memory limit of the tasks that will run it. */
export const programUploadQuerySchema = z.strictObject({
  memoryBytes: z.coerce.number().int().positive().max(4_294_967_296),
})
/**
 * The result of uploading a program: the module to use in a campaign. A module of the kind `program` takes input and gives
 * output in the encoding of @askee/wasi. A module of the kind `task` uses plain bytes.
 */
export const preparedProgramSchema = z.object({
  module: hexDigestSchema,
  kind: z.enum(['program', 'task']),
  /** The network functions that the program imports. Tasks have no network. */
  networkFunctions: z.array(z.string()),
  /** Always empty. */
  warnings: z.array(z.string()),
})

/** Why volunteers could not compute a task. */
export const taskFailureSchema = z.object({
  /** Why the task failed. `time`, `memory`: it hit the campaign's limit. `volunteer-*`: it hit a volunteer's lower limit. */
  cause: z.enum(['time', 'memory', 'volunteer-time', 'volunteer-memory', 'module', 'engine']),
  /** The error code that a volunteer reported, such as `fault/wall-time`. */
  code: z.string(),
  /** The cause as a human-readable phrase. */
  message: z.string(),
  /** Reported CPU time of the failed attempt. Omitted if under a second. */
  cpuTimeMs: z.number().optional(),
  /** How many volunteers failed to compute the task. */
  volunteers: z.number().int(),
})
export type TaskFailureView = z.output<typeof taskFailureSchema>

/** The progress of an undecided task, as reported by the replica that has come furthest. */
const taskProgressSchema = z.object({
  cpuTimeMs: z.number(),
  fuel: decimalStringSchema,
  /** The number of the task's replicas that are running: their volunteer is connected and has not suspended them. */
  running: z.number().int(),
  /** The checkpoint from which another volunteer would resume. */
  checkpoint: z.object({ cpuTimeMs: z.number(), fuel: decimalStringSchema, bytes: z.number() }).optional(),
})

export const taskSchema = z.object({
  id: z.string(),
  index: z.number().int(),
  state: z.enum(['pending', 'running', 'accepted', 'undecidable']),
  result: z.object({ output: z.string(), trap: z.string().nullable(), fuel: decimalStringSchema }).nullable(),
  /** Whether the result comes from a single trusted node and has not been verified yet. */
  provisional: z.boolean().default(false),
  /** Set if the task is open and has an answer, and no volunteer computes it now. */
  answered: z.literal(true).optional(),
  /** Whether the requester's checker accepted the result. */
  checked: z.boolean().default(false),
  replicas: z.number().int(),
  /** How many votes the accepted result got from each engine. Each node reports its own engine. */
  engines: z.partialRecord(z.enum(['v8', 'wasmtime']), z.number().int()).default({}),
  reason: z.string().nullable(),
  /** Set if the task failed on some volunteer and has no result. The task may still succeed until it is `undecidable`. */
  failure: taskFailureSchema.optional(),
  /** The task's progress. It is present from a few seconds after the task starts until the task has ended. */
  progress: taskProgressSchema.optional(),
  /** Reported CPU time of the accepted result. Omitted if under a second. */
  cpuTimeMs: z.number().optional(),
  /** The highest `f` that the result satisfies: one less than its votes, or 10 if this node or an own machine computed it. */
  tolerates: z.number().int().optional(),
  /** Set if the result replaced a wrong one that had been accepted. */
  corrected: z.literal(true).optional(),
  /** Set if a previously accepted result was withdrawn, leaving the task `undecidable`. */
  withdrawn: z.literal(true).optional(),
  /** Why the result, or some of its calls, must not be used. */
  rejections: z.array(rejectionSchema).optional(),
})

/** How thoroughly a campaign's results were verified. */
export const confidenceSchema = z.object({
  results: z.number().int(),
  /** The number of results that were chosen at random and recomputed. */
  audited: z.number().int(),
  /** The number of results that were proven wrong. */
  lies: z.number().int(),
  /** The number of results that were recomputed because a volunteer was caught lying. */
  recomputed: z.number().int(),
  /** Indexes of the tasks whose result was replaced or withdrawn after it had been accepted. */
  corrected: z.array(z.number().int()),
  /** Upper bound on the number of wrong results, at 95 % confidence, if at most half of the volunteers collude. */
  wrongAtMost: z.number().int(),
  /** The number of tasks that this node computed itself as referee. */
  refereed: z.number().int(),
  refereeBudget: z.number().int(),
  /** The number of results that rest on one of the researcher's own machines alone. Omitted if 0. */
  own: z.number().int().optional(),
  /** The hosts of sites that gave a wrong result, as they name themselves. Omitted if there is none. */
  faultyHosts: z.array(z.string()).optional(),
  /** A one-sentence summary of these figures. */
  summary: z.string(),
})
export type ConfidenceView = z.output<typeof confidenceSchema>

export const campaignStateSchema = z.enum(['running', 'finished', 'expired', 'cancelled'])

export const campaignSchema = z.object({
  id: z.string(),
  purpose: z.string(),
  kind: kinds,
  state: campaignStateSchema,
  /** The requester's reason for cancelling, or null if the campaign was not cancelled. */
  cancelled: z.string().nullable(),
  ...queueEntrySchema.shape,
  volunteers: volunteerCountsSchema,
  f: z.number().int(),
  engines: enginePolicy.default('any'),
  assurance: z.enum([...assurance.options, 'checked']).default('strict'),
  /** The limits of each task. */
  resources: taskResourcesSchema.optional(),
  /** How thoroughly the results were verified. Omitted if the campaign has no referee. */
  confidence: confidenceSchema.optional(),
  submitted: z.number(),
  tasks: z.array(taskSchema),
  accused: z.array(z.object({ node: z.string(), task: z.string(), lease: z.string(), offence })),
  credit: z.record(z.string(), decimalStringSchema),
  /** How a publication may identify each node of `credit` now. A name is untrusted text. Only a view with `credit` has it. */
  attribution: z
    .record(z.string(), z.object({ name: z.string().nullable(), mayShowId: z.boolean() }))
    .optional(),
})
export type CampaignView = z.output<typeof campaignSchema>

/** A campaign without its tasks. */
const campaignSummarySchema = z.object({
  ...campaignSchema.pick({ id: true, purpose: true, state: true, cancelled: true, submitted: true }).shape,
  ...queueEntrySchema.shape,
  idempotencyKey: campaignSubmissionSchema.shape.idempotencyKey,
  volunteers: volunteerCountsSchema,
  tasks: z.number().int(),
  accepted: z.number().int(),
  /** Counts without the replaced tasks. An accepted task has `failed` if its program did. */
  outcomes: z.object({ tasks: z.int(), succeeded: z.int(), failed: z.int(), outputs: z.int() }),
  ended: z.number().optional(),
  /** Set once a client has confirmed that it received all results. */
  fetched: z.literal(true).optional(),
  provisional: z.number().int().default(0),
  /** The number of results that the checker rejected, among tasks that have no accepted result. */
  refused: z.number().int().default(0),
  undecided: z.number().int(),
  /** How many results were accepted, and are now in doubt and computed again. Omitted if 0. */
  doubted: z.number().int().optional(),
  /** How many of the `undecided` tasks ended with a failure. Omitted if 0. */
  failed: z.number().int().optional(),
  /** The failure of the first task that failed on any volunteer, even if that task may still succeed on another. */
  failure: taskFailureSchema.optional(),
  /** The progress of the unfinished task that has come furthest. */
  progress: taskProgressSchema.optional(),
  /** Estimated from the recent rate of results. Omitted before the first result, and while the campaign cannot advance. */
  timeLeftMs: z.number().optional(),
})
export type CampaignSummaryView = z.output<typeof campaignSummarySchema>
export const campaignListSchema = z.array(campaignSummarySchema)

/** A request to cancel a campaign. The reason is shown with its results. */
export const campaignCancellationSchema = z.strictObject({
  reason: reasonSchema,
  /** Whether the response includes outputs. */
  outputs: z.enum(['whole', 'omitted']).default('whole'),
})

/** A task whose result contains only the digest of its output, not the output itself. */
const taskOverviewSchema = taskSchema.extend({
  result: taskSchema.shape.result.unwrap().extend({ output: hexDigestSchema }).nullable(),
})

/** A campaign without its outputs, which can be large. */
export const campaignOverviewSchema = campaignSchema.extend({ tasks: z.array(taskOverviewSchema) })
export type CampaignOverviewView = z.output<typeof campaignOverviewSchema>

/**
 * One line of a campaign's result stream. A task appears again if its result is corrected or withdrawn. The last line
 * has the type `over`; a stream that ends without it was interrupted.
 */
export const resultStreamLineSchema = z.discriminatedUnion('type', [
  z.object({
    type: z.literal('accepted'),
    index: z.number().int(),
    /** The trap that ended the task, or null if it returned normally. */
    trap: z.string().nullable(),
    digest: hexDigestSchema,
    /** The output in base64, or null if it is large and must be fetched by its digest. */
    output: z.string().nullable(),
    /** The fuel that the task used, as a decimal string. Absent in the results of a record. */
    fuel: z.string().optional(),
    cpuTimeMs: taskSchema.shape.cpuTimeMs,
    corrected: taskSchema.shape.corrected,
    rejections: taskSchema.shape.rejections,
    tolerates: taskSchema.shape.tolerates,
    /** The campaign's verification, if it was lowered after its submission. */
    lowered: z.object({ f: z.int(), engines: z.string().optional() }).optional(),
    /** Set if the result rests on one of the researcher's own machines alone. */
    own: z.literal(true).optional(),
  }),
  z.object({
    type: z.literal('undecidable'),
    index: z.number().int(),
    reason: z.string(),
    failure: taskFailureSchema.optional(),
    withdrawn: taskSchema.shape.withdrawn,
    /** Set if an accepted result is in doubt, and the task will appear again. Sent only with `doubts=reported`. */
    reopened: z.literal(true).optional(),
  }),
  z.object({ type: z.literal('over'), state: campaignStateSchema }),
])
export type ResultStreamLineView = z.output<typeof resultStreamLineSchema>

/** Routes for campaigns, inputs and results. A campaign ID may be shortened to a unique prefix of 4+ characters. */
export const campaignRoutes = {
  putBlock: post('/v1/blocks', {
    summary: 'Stores a block that campaigns refer to by digest',
    body: 'bytes',
    maxBodyBytes: MAX_BLOCK_BYTES,
    response: z.object({ digest: z.string() }),
    client: (send) => async (bytes: Uint8Array) => (await send({ body: bytes })).digest as Digest,
  }),
  /** @throws AskeeError `blocks/other-bytes` if the content does not match the digest, `blocks/full` */
  sendBlock: post('/v1/blocks/:digest', {
    summary: 'Stores a streamed block that has this SHA-256 digest',
    body: 'stream',
    client: (send) => (digest: string, length: number, pieces: AsyncIterable<Uint8Array>) =>
      send({ params: { digest }, body: { length, pieces } }),
  }),
  /** @throws AskeeError `blocks/full` */
  sendInput: post('/v1/inputs', {
    summary: 'Stores a streamed block, and returns its SHA-256 digest',
    body: 'stream',
    response: z.object({ digest: z.string() }),
    client: (send) => async (length: number, pieces: AsyncIterable<Uint8Array>) =>
      (await send({ body: { length, pieces } })).digest,
  }),
  blockSize: get('/v1/blocks/:digest/size', {
    summary: 'The size of a stored block, or null if it must be sent',
    response: z.object({ bytes: z.number().nullable() }),
    client: (send) => async (digest: string) => (await send({ params: { digest } })).bytes,
  }),
  /** @throws AskeeError `compute/shared` if the data is too large, `blocks/full`, or the error of `shared.read` */
  putShared: post('/v1/shared', {
    summary: 'Stores the shared data of a campaign, streamed as one image',
    body: 'stream',
    response: sharedSchema,
    client: (send) => async (shared: SharedSource, onProgress?: (bytes: number) => void) => {
      async function* pieces(): AsyncGenerator<Uint8Array> {
        for (let at = 0; at < shared.size; at += UPLOAD_PIECE_BYTES) {
          yield await shared.read(at, UPLOAD_PIECE_BYTES)
          onProgress?.(Math.min(shared.size, at + UPLOAD_PIECE_BYTES))
        }
      }
      const over = new AbortController()
      try {
        return await send({ body: { length: shared.size, pieces: pieces() }, signal: over.signal })
      } catch (error) {
        // The agent refuses before it has read the body, and the rest must not be sent.
        over.abort()
        throw error
      }
    },
  }),
  prepareProgram: post('/v1/programs', {
    summary: 'Turns compiler output into a module for campaigns',
    query: programUploadQuerySchema,
    body: 'bytes',
    maxBodyBytes: MAX_PROGRAM_BYTES,
    response: preparedProgramSchema,
    client: (send) => (program: Uint8Array, memoryBytes: number) =>
      send({ query: { memoryBytes }, body: program }),
  }),
  submit: post('/v1/campaigns', {
    summary: 'Runs a module on the computers of volunteers',
    body: campaignSubmissionSchema,
    maxBodyBytes: MAX_BLOCK_BYTES,
    response: z.object({ id: z.string() }),
  }),
  campaigns: get('/v1/campaigns', {
    summary: 'Campaigns of this computer, without their tasks',
    query: campaignSelectionSchema,
    response: campaignListSchema,
    client: (send) => (only?: CampaignSelection) => listSelectedCampaigns((query) => send({ query }), only),
  }),
  campaign: get('/v1/campaigns/:id', {
    summary: 'One campaign with its tasks',
    response: campaignSchema,
  }),
  wait: get('/v1/campaigns/:id/wait', {
    summary: 'Waits until a campaign is over and returns it',
    response: campaignSchema,
    client: (send) => (id: string, signal?: AbortSignal) => send({ params: { id }, signal }),
  }),
  /** @throws AskeeError `compute/over` if no task is undecided */
  cancelCampaign: post('/v1/campaigns/:id/cancel', {
    summary: 'Ends a campaign; accepted results are kept',
    body: campaignCancellationSchema,
    response: campaignSchema,
    client: (send) => (id: string, reason: string) => send({ params: { id }, body: { reason } }),
  }),
  /** @throws AskeeError `compute/over` if the campaign has ended */
  scheduleCampaign: post('/v1/campaigns/:id/schedule', {
    summary: 'Holds or releases a campaign, changes its priority, or lowers its verification',
    body: campaignChangeSchema,
    response: campaignSummarySchema,
  }),
  annotateCampaign: post('/v1/campaigns/:id/annotate', {
    summary: "Changes a campaign's labels, its rejected results, or whether the user has all its results",
    body: z.strictObject({
      job: jobLabelsSchema.exactOptional(),
      taskNames: taskNamesSchema.exactOptional(),
      /** A reason of null withdraws a rejection. */
      rejections: z
        .array(
          rejectionSchema.extend({ task: z.int().min(0), reason: rejectionSchema.shape.reason.nullable() }),
        )
        .max(100_000)
        .exactOptional(),
      fetched: z.boolean().exactOptional(),
    }),
    maxBodyBytes: MAX_BLOCK_BYTES,
  }),
  /** @throws AskeeError `compute/journal` if there is no space, `compute/running` while a liar's results are being reviewed */
  copyCampaign: post('/v1/campaigns/:id/copy', {
    summary:
      'Copies the results so far into another job, or a new one. The job uses those tasks that it then names',
    body: z.strictObject({ job: hexDigestSchema.exactOptional() }),
    response: z.object({ id: z.string() }),
  }),
  /** @throws AskeeError `compute/running`, or `compute/unfetched` unless `force` is set */
  deleteCampaigns: post('/v1/campaigns/delete', {
    summary: 'Deletes ended campaigns with their results',
    body: z.strictObject({ ids: z.array(hexDigestSchema).max(100_000), force: z.boolean().default(false) }),
    maxBodyBytes: MAX_BLOCK_BYTES,
  }),
  taskNames: get('/v1/campaigns/:id/names', {
    summary: "The names of a campaign's tasks and their rows in the table, if it has any",
    response: z.object({ names: taskNamesSchema.optional(), rows: taskRowsSchema.optional() }),
  }),
  resultsArchive: get('/v1/campaigns/:id/archive', {
    summary: "A ZIP archive of the results of a campaign's whole job",
    response: 'bytes',
    client: (send) => async (id: string) => (await send({ params: { id } })).parts(),
  }),
  resultsTable: get('/v1/campaigns/:id/table', {
    summary: "The `results.csv` of a campaign's whole job",
    response: 'bytes',
    client: (send) => async (id: string) => (await send({ params: { id } })).parts(),
  }),
  overview: get('/v1/campaigns/:id/overview', {
    summary: 'One campaign without its outputs',
    response: campaignOverviewSchema,
  }),
  /**
   * Streams the existing results in task order, then new results as they arrive.
   * @throws AskeeError `client/cut` if the agent stops before the campaign ends
   */
  results: get('/v1/campaigns/:id/results', {
    summary: 'Streams each result when its task is decided, until the campaign is over',
    query: z.object({ doubts: z.literal('reported').optional() }),
    response: 'lines',
    client: (send) =>
      async function* (
        id: string,
        signal?: AbortSignal,
        doubts?: 'reported',
      ): AsyncGenerator<ResultStreamLineView> {
        const answer = await send({ params: { id }, query: { doubts }, signal })
        for await (const line of decodeLines(answer.parts())) {
          const result = resultStreamLineSchema.parse(JSON.parse(line))
          yield result
          if (result.type === 'over') return
        }
        throw new AskeeError('client/cut', 'the agent went away before the campaign was over')
      },
  }),
  output: get('/v1/campaigns/:id/outputs/:digest', {
    summary: 'An accepted output',
    response: 'bytes',
    client: (send) => async (id: string, digest: string) => (await send({ params: { id, digest } })).parts(),
  }),
}
