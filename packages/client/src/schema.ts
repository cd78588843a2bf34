import { purposeSchema, TASK_KINDS } from '@askee/consent/terms'
import { z } from 'zod'
import { auditStandingSchema } from './audit-schema.ts'
import { deviceKeySchema } from './keys-schema.ts'

/**
 * Messages of the control API (HTTP over a unix socket), the one description that the agent validates with and every client
 * is typed by. 64-bit numbers and bytes travel as text: decimal and base64.
 */

export const digest = z.string().regex(/^[0-9a-f]{64}$/)
/** 16 KiB. */
const MAX_INLINE_CHARACTERS = 21_848
const decimal = z.string().regex(/^\d{1,19}$/)
const kinds = z.enum(TASK_KINDS)

const enginePolicy = z.enum(['any', 'diverse'])
const assurance = z.enum(['strict', 'adaptive'])

export const problemSchema = z.object({
  /** RFC 9457. `code` is ours and stable. */
  type: z.literal('about:blank'),
  title: z.string(),
  status: z.number().int(),
  code: z.string(),
  detail: z.string(),
})

export const resourcesSchema = z.strictObject({
  fuel: decimal,
  memoryBytes: z.number().int().positive(),
  outputBytes: z.number().int().min(0),
  wallTimeMs: z.number().int().positive(),
})

export const submitSchema = z.strictObject({
  /** Literally one of those that the volunteers' consents name, which have at most so many characters. */
  purpose: purposeSchema,
  kind: kinds,
  /** Digests of blocks sent before; small inputs may come along. */
  module: digest,
  inputs: z
    .array(z.union([digest, z.strictObject({ base64: z.base64().max(MAX_INLINE_CHARACTERS) })]))
    .min(1)
    .max(100_000),
  resources: resourcesSchema,
  f: z.number().int().min(0).max(10),
  /** `diverse`: every result must come from nodes with at least two engines. */
  engines: enginePolicy.default('any'),
  /** `adaptive`: f+1 nodes compute a task, or one that this requester trusts. */
  assurance: assurance.default('strict'),
  /** With `adaptive`: results that may rest on the word of one node each, at a time. */
  provisional: z.number().int().min(0).max(100_000).default(1000),
  /** Digest of a module sent before that looks at each answer here: one that it finds right is final. */
  check: digest.optional(),
  /** `factors`: the inputs are numbers, and the results proofs that their nodes know factors of them. Excludes `check`. */
  prove: z.enum(['factors']).optional(),
  /** Only volunteers that sign that they contain tasks, in this version or a newer one. */
  claims: z.boolean().default(false),
  /** At most 90 days. */
  deadlineMs: z.number().int().positive(),
  /** `progress`: `deadlineMs` starts again whenever a task advances, for at most 90 days in all. Default: `submission`. */
  deadlineFrom: z.enum(['submission', 'progress']).optional(),
  /** `ceilings`: volunteers who allow less memory or time than `resources` still get the tasks that fit. Default: `required`. */
  limits: z.enum(['required', 'ceilings']).optional(),
  /** With `ceilings`: the limits that older volunteers must allow. The memory applies only to WASI programs. Default: `resources`. */
  baseline: resourcesSchema.pick({ memoryBytes: true, wallTimeMs: true }).optional(),
  minReputation: z.number().min(0).max(1),
})
export type SubmitRequest = z.input<typeof submitSchema>

/** In the address, beside a program as its compiler made it: the memory that its tasks will have. */
export const prepareProgramSchema = z.strictObject({
  memoryBytes: z.coerce.number().int().positive().max(4_294_967_296),
})
/** The module to name in a campaign. Tasks of a `program` take and give what @askee/wasi says, those of a `task` plain bytes. */
export const preparedProgramSchema = z.object({
  module: digest,
  kind: z.enum(['program', 'task']),
  /** What it would use of a network, if a task had one. */
  networkFunctions: z.array(z.string()),
  /** Ways in which its tasks may give wrong results, each with its remedy. Older agents give none. */
  warnings: z.array(z.string()).optional(),
})

/** Why volunteers could not compute a task. */
export const taskFailureSchema = z.object({
  /** `time` and `memory`: the campaign's limit. `volunteer-time` and `volunteer-memory`: a volunteer's lower one. */
  cause: z.enum(['time', 'memory', 'volunteer-time', 'volunteer-memory', 'module', 'engine']),
  /** The error code that a volunteer reported, such as `fault/wall-time`. */
  code: z.string(),
  /** The cause as a phrase for people. */
  message: z.string(),
  /** CPU time of the failed attempt, as its volunteer reported it; missing below a second and from older volunteers. */
  cpuTimeMs: z.number().optional(),
  /** How many volunteers failed. */
  volunteers: z.number().int(),
})
export type TaskFailureView = z.output<typeof taskFailureSchema>

/** How far the most advanced replica of an undecided task is, as volunteers report it. */
const taskProgressSchema = z.object({
  cpuTimeMs: z.number(),
  fuel: decimal,
  /** Replicas whose volunteers are connected and not frozen. */
  running: z.number().int(),
  /** The checkpoint from which another volunteer would resume. */
  checkpoint: z.object({ cpuTimeMs: z.number(), fuel: decimal, bytes: z.number() }).optional(),
})

export const taskSchema = z.object({
  id: z.string(),
  index: z.number().int(),
  state: z.enum(['pending', 'running', 'accepted', 'undecidable']),
  result: z.object({ output: z.string(), trap: z.string().nullable(), fuel: decimal }).nullable(),
  /** Whether one trusted node has answered, and no later check of it is there yet. */
  provisional: z.boolean().default(false),
  /** Whether the requester's checker found the result right. */
  checked: z.boolean().default(false),
  replicas: z.number().int(),
  /** Votes for the accepted result by the engine that their nodes say they have. */
  engines: z.partialRecord(z.enum(['v8', 'wasmtime']), z.number().int()).default({}),
  reason: z.string().nullable(),
  /** Present while a task without a result has failed somewhere. The failure is final once the task is `undecidable`. */
  failure: taskFailureSchema.optional(),
  /** Present once an undecided task has run for some seconds. */
  progress: taskProgressSchema.optional(),
  /** CPU time of the accepted result, as a volunteer reported it; missing below a second and from older volunteers. */
  cpuTimeMs: z.number().optional(),
})

export const campaignStateSchema = z.enum(['running', 'finished', 'expired', 'cancelled'])

/** Who offered themselves for a campaign: how many could be asked, by engine, and how many cannot, and why. */
const volunteers = z.object({
  ready: z.number().int(),
  engines: z.partialRecord(z.enum(['v8', 'wasmtime']), z.number().int()),
  gone: z.number().int(),
  accused: z.number().int(),
  /** Whose consent ends before a task could. */
  ending: z.number().int(),
  /** Whose consent allows too little disk. */
  cramped: z.number().int().default(0),
  disreputable: z.number().int(),
  /** Who do not claim the software that the campaign asks for. */
  unattested: z.number().int().default(0),
  /** Of those that are `gone`: paused by their owners or rules. Missing when 0, like the next two. */
  paused: z.number().int().optional(),
  /** Of those that are `ready`: their tasks are frozen while a person uses the machine. */
  frozen: z.number().int().optional(),
  /** Of those that are `ready`: an undecided task needs more memory or time than they allow. */
  limited: z.number().int().optional(),
})
export type VolunteersView = z.output<typeof volunteers>

export const campaignSchema = z.object({
  id: z.string(),
  purpose: z.string(),
  kind: kinds,
  state: campaignStateSchema,
  /** Why its requester cancelled it, in its words; null when it did not. */
  cancelled: z.string().nullable(),
  volunteers,
  f: z.number().int(),
  engines: enginePolicy.default('any'),
  assurance: z.enum([...assurance.options, 'checked']).default('strict'),
  submitted: z.number(),
  tasks: z.array(taskSchema),
  accused: z.array(
    z.object({
      node: z.string(),
      task: z.string(),
      lease: z.string(),
      offence: z.enum(['wrong-result', 'broken-commitment']),
    }),
  ),
  credit: z.record(z.string(), decimal),
})
export type CampaignView = z.output<typeof campaignSchema>

/** A campaign without its tasks. */
const campaignSummarySchema = z.object({
  id: z.string(),
  purpose: z.string(),
  state: campaignStateSchema,
  cancelled: z.string().nullable(),
  submitted: z.number(),
  volunteers,
  tasks: z.number().int(),
  accepted: z.number().int(),
  provisional: z.number().int().default(0),
  /** Answers that its checker did not find right, of tasks without a result. */
  refused: z.number().int().default(0),
  undecided: z.number().int(),
  /** Of the `undecided` tasks: those that ended with a failure. Missing when 0. */
  failed: z.number().int().optional(),
  /** The failure of the first task that has one, final or not. */
  failure: taskFailureSchema.optional(),
  /** Progress of the most advanced undecided task. */
  progress: taskProgressSchema.optional(),
})
export type CampaignSummaryView = z.output<typeof campaignSummarySchema>
export const campaignListSchema = z.array(campaignSummarySchema)

/** An address for a browser. One that other users may see, as in the list of processes, is good for browsers of this user alone. */
export const windowSchema = z.strictObject({ isSeen: z.boolean().default(false) })

/** Why a campaign is cancelled; whoever asks for its results reads it. */
export const cancelSchema = z.strictObject({
  reason: z.string().min(1).max(200),
  /** Whether outputs are in the answer. */
  outputs: z.enum(['whole', 'omitted']).default('whole'),
})

const useSchema = z.object({ used: z.number(), allowed: z.number() })

export const statusSchema = z.object({
  version: z.string(),
  /** The version that is installed by now, where that is another one: it runs when the agent is started again. */
  upgradedTo: z.string().optional(),
  node: z.string(),
  owner: z.string(),
  /** What locks everything else on disk. */
  deviceKey: deviceKeySchema,
  addresses: z.array(z.string()),
  /** Why the agent does not listen on some of its configured addresses, each with a next step. Missing in older agents. */
  listenProblems: z.array(z.string()).optional(),
  peers: z.array(z.string()),
  /** Requests of this node and their answers since its start, and the bytes in both. Older agents do not say. */
  exchanged: z.object({ messages: z.number().int(), bytes: z.number().int() }).optional(),
  executor: z.object({
    name: z.string(),
    engine: z.string(),
    engineVersion: z.string(),
    tier: z.string(),
    layers: z.array(z.string()),
    /** Every layer the executor knows of, the missing ones too. */
    report: z
      .array(z.object({ name: z.string(), state: z.enum(['enforced', 'missing']), detail: z.string() }))
      .default([]),
    /** Why no stronger executor was taken. */
    reason: z.string().optional(),
  }),
  worker: z.object({
    slots: z.number().int(),
    leases: z.array(
      z.object({
        lease: z.string(),
        campaign: z.string(),
        task: z.string(),
        requester: z.string(),
        /** The token that it runs under. */
        consent: z.string(),
        state: z.string(),
      }),
    ),
    completed: z.number().int(),
    failed: z.number().int(),
    refused: z.number().int(),
    credit: z.record(z.string(), decimal),
    /** Per cent of all processors that all tasks together take now, and may. Older agents do not say. */
    processor: useSchema.optional(),
    /** Processor time of tasks by requester, in milliseconds, over restarts. Older agents do not say. */
    worked: z.record(z.string(), z.number()).optional(),
  }),
  storage: z.object({ bytes: z.number(), maxBytes: z.number() }),
  /** Places with backups, when the newest was made, and what is wrong. Older agents do not say. */
  backups: z
    .object({ places: z.number().int(), newest: z.number().nullable(), alarms: z.array(z.string()) })
    .optional(),
  /** Unusual uses of the person's keys in the last week, in words. Older agents do not say. */
  keyAlarms: z.array(z.string()).optional(),
  /** What this machine's owner allows. */
  consents: z.object({
    /** Under which work may be done now, the newest first. */
    live: z.array(
      z.object({
        id: z.string(),
        requester: z.string(),
        purpose: z.string(),
        expires: z.number(),
        /** Tasks under it that run at this moment. */
        running: z.number().int(),
        /** What its work takes now, and may. Older agents do not say. */
        use: z
          .object({
            /** Of the task that takes most: per cent of one processor, and memory. */
            processor: useSchema,
            memoryBytes: useSchema,
            storageBytes: useSchema,
            /** To and from the requester, averaged over some seconds. */
            bytesPerSecond: useSchema,
          })
          .optional(),
      }),
    ),
    suspended: z.number().int(),
    /** Invitations that nobody answered. */
    open: z.number().int(),
    /** Revoked, expired or refused. */
    over: z.number().int(),
  }),
  /** What this node asks of others. */
  campaigns: z.object({ running: campaignListSchema, over: z.number().int() }),
  /** What others have seen of this node's log, and what speaks against it. */
  audit: auditStandingSchema,
})
export type StatusView = z.output<typeof statusSchema>

/**
 * One line of the event stream. What is of no campaign (`state`, `audit-alarm`, `audit-evidence`, `gap`) has an empty one. `id` is for
 * `events` to go on after it.
 */
export const eventSchema = z.looseObject({
  type: z.string(),
  campaign: z.string().default(''),
  id: z.string().optional(),
})
export type EventView = z.output<typeof eventSchema>
