import { z } from 'zod'
import { admissionModeSchema } from './admission.ts'
import { hexDigestSchema } from './common.ts'
import { transfersSchema } from './transfers.ts'
import { volunteerProblemSchema } from './waits.ts'

export const MAX_CAMPAIGN_PRIORITY = 100
export const MAX_CAMPAIGN_NAME_LENGTH = 200
const MAX_PATH_LENGTH = 32_768

const pathSchema = z.string().max(MAX_PATH_LENGTH)
const pathsSchema = z.array(pathSchema).max(1_000_000)

/** What a later reader must know to find out whether a task lacked something that its sender has. */
const senderSchema = z.object({
  type: z.enum(['program', 'script', 'function']),
  isFromPython: z.literal(true).optional(),
  /** The working directory, and the folder of the script. */
  root: pathSchema,
  folder: pathSchema,
  /** The low 32 bits of the working directory's inode, which distinguish it from another computer's. */
  inode: z.int(),
  /** The script and its local modules, by their paths in a task and on the sender's computer. */
  code: z
    .array(z.object({ path: pathSchema, source: pathSchema, size: z.number() }))
    .max(1_000_000)
    .optional(),
  /** Set if the tasks' standard input is empty because a pipe was not sent. */
  hasUnreadPipe: z.literal(true).optional(),
  /** The options of these names. */
  files: pathsSchema,
  absoluteFiles: pathsSchema.optional(),
  absent: pathsSchema,
  /** The names of the environment variables that are set. */
  variables: pathsSchema,
  /** Of a function: its loaded modules, the files of its own packages, and the withheld files of all packages. */
  modules: pathsSchema.optional(),
  sent: pathsSchema.optional(),
  withheld: pathsSchema.optional(),
  /** The folders of the items' files, in a task and on the sender's computer. */
  itemFolders: z
    .array(z.tuple([pathSchema, pathSchema]))
    .max(1_000_000)
    .optional(),
})
export type SenderView = z.output<typeof senderSchema>

/** Labels by which the researcher recognizes a campaign. They are never sent to volunteers. */
export const jobLabelsSchema = z.object({
  /** The ID of the job's first campaign, in each later one. They inherit the job's name, owner, priority and hold. */
  id: hexDigestSchema.exactOptional(),
  /** The account that first submitted the job, as its client reports it. It grants no rights. */
  owner: z.string().max(MAX_CAMPAIGN_NAME_LENGTH).exactOptional(),
  name: z.string().min(1).max(MAX_CAMPAIGN_NAME_LENGTH).exactOptional(),
  program: z.string().max(MAX_PATH_LENGTH).exactOptional(),
  /** The folder to which the submitting client writes the results. */
  outputDir: z.string().max(MAX_PATH_LENGTH).exactOptional(),
  /** `program`: outputs are in the encoding of @askee/wasi. `task`: they are plain bytes. */
  format: z.enum(['program', 'task']).exactOptional(),
  /** Nonzero exit codes that count as success. */
  okExit: z.array(z.int()).max(1000).exactOptional(),
  /** The job is cancelled when this many of its tasks have failed. Default 0: never. */
  maxFailures: z.int().min(0).exactOptional(),
  /** The number of tasks that the client will send in later campaigns of the job. */
  unsent: z.int().min(0).exactOptional(),
  /** The id of the first job in a series: jobs that one script has sent with overlapping lists of items. */
  series: hexDigestSchema.exactOptional(),
  /** When a run of the script last began or continued the job, in milliseconds since 1970. */
  lastRun: z.int().min(0).exactOptional(),
  /** In a job's first campaign: the run that last began or continued the job, and the path of its script. */
  run: z.string().max(MAX_CAMPAIGN_NAME_LENGTH).exactOptional(),
  script: z.string().max(MAX_PATH_LENGTH).exactOptional(),
  /** Set once a script has received the results, if `some` or `all` of its values depend on the date. */
  receivedDates: z.enum(['some', 'all']).exactOptional(),
  /** Null once the sender's computer has looked up all that the tasks have missed. */
  unchecked: senderSchema.nullable().exactOptional(),
  /** The difference from a native run that has stopped the job. No reader hands out the results until it is empty again. */
  difference: z.string().max(MAX_PATH_LENGTH).exactOptional(),
})
export type JobLabelsView = z.output<typeof jobLabelsSchema>

/** Each task's name. A task replaces the job's earlier task with the same name, whose name becomes null. */
export const taskNamesSchema = z.array(z.string().max(MAX_PATH_LENGTH).nullable()).max(100_000)

/** Why the researcher's computer does not accept a result on which the volunteers agree. Its task counts as failed. */
export const rejectionSchema = z.object({
  /** The place of a function's call in its task. Default: the whole task. */
  call: z.int().min(0).optional(),
  reason: z.string().min(1).max(MAX_PATH_LENGTH),
})
export type RejectionView = z.output<typeof rejectionSchema>

/** Returns why one call of a task was rejected, or else the first reason of the whole task. */
export function findRejection(
  rejections: readonly RejectionView[] | undefined,
  call?: number,
): string | undefined {
  return rejections?.find((one) => call === undefined || (one.call ?? call) === call)?.reason
}

/** Each task's row in its job's table of results. Volunteers never get it. */
export const taskRowsSchema = z.object({
  parameters: z.array(z.string()),
  rows: z
    .array(z.object({ position: z.int(), input: z.string().nullable(), cells: z.array(z.string()) }))
    .max(100_000),
})
export type TaskRowsView = z.output<typeof taskRowsSchema>

export const STALL_CAUSES = [
  'disk-full',
  'disk-error',
  'storage-limit',
  'held',
  'no-volunteers',
  'few-volunteers',
  'volunteers-paused',
] as const
export type StallCauseView = (typeof STALL_CAUSES)[number]

/** A campaign's place in the queue. In a request, an omitted field stays as it is. */
export const campaignScheduleSchema = z.strictObject({
  /** Volunteers run this node's campaigns of higher priority first. Default: 0. */
  priority: z.int().min(-MAX_CAMPAIGN_PRIORITY).max(MAX_CAMPAIGN_PRIORITY).exactOptional(),
  /** While a campaign is held, its begun tasks finish and no other starts. Its state stays `running`. */
  held: z.boolean().exactOptional(),
})
/** A setting of the verification that is not below the present one is ignored. */
export const campaignChangeSchema = campaignScheduleSchema.extend({
  f: z.int().min(0).exactOptional(),
  engines: z.enum(['any', 'diverse']).exactOptional(),
})
export type CampaignScheduleView = z.output<typeof campaignScheduleSchema>

/** The fields of a campaign for a view of the queue. A field with its default value is omitted. */
export const queueEntrySchema = z.object({
  ...campaignScheduleSchema.shape,
  job: jobLabelsSchema.optional(),
  /** Who may take part, if the campaign does not follow the project's mode. */
  admission: admissionModeSchema.optional(),
  /** Why a running campaign cannot advance. */
  stalled: z.enum(STALL_CAUSES).optional(),
  /** Up to 100 blocks of its program or data that were damaged on the agent's disk. Their tasks wait until they are sent again. */
  lostBlocks: z.array(z.string()).optional(),
  /** How many tasks none of the present volunteers can finish. */
  stranded: z.int().optional(),
  /** Why volunteers refuse or fail its tasks. */
  problems: z.array(volunteerProblemSchema).optional(),
  /** How many tasks have an answer that waits for another vote. */
  answered: z.int().optional(),
  transfers: transfersSchema,
  /** Work that has to be repeated although no task failed. */
  lost: z
    .object({
      /** How often a replica lost its progress, and the CPU time that this cost. */
      replicas: z.number().int(),
      cpuTimeMs: z.number(),
      /** How many checkpoints could not be saved or downloaded, and the error code of the last one. */
      checkpoints: z.number().int(),
      checkpointCode: z.string().optional(),
    })
    .optional(),
})

/** Counts a campaign's volunteers: those that are `ready`, also by engine, and the others by the reason why they get no tasks. */
export const volunteerCountsSchema = z.object({
  ready: z.number().int(),
  engines: z.partialRecord(z.enum(['v8', 'wasmtime']), z.number().int()),
  gone: z.number().int(),
  accused: z.number().int(),
  /** Volunteers whose consent ends before a task could finish. */
  ending: z.number().int(),
  /** Volunteers whose consent allows too little disk space. */
  cramped: z.number().int().default(0),
  disreputable: z.number().int(),
  /** Volunteers that have not signed the claim about their sandbox and version that the campaign requires. */
  unattested: z.number().int().default(0),
  /** How many of the volunteers counted in `gone` were paused by their owner or by their rules. Omitted if 0. */
  paused: z.number().int().optional(),
  /** How many of the volunteers counted in `gone` have an expired or revoked consent. Omitted if 0. */
  unconsented: z.number().int().optional(),
  /** How many of the `ready` volunteers have frozen their tasks because the machine is in use. Omitted if 0. */
  frozen: z.number().int().optional(),
  /** How many of the `ready` volunteers allow less memory or time than an undecided task needs. Omitted if 0. */
  limited: z.number().int().optional(),
  /** How many of the `ready` volunteers are the researcher's own, and decide tasks alone. Omitted if 0. */
  own: z.number().int().optional(),
})
export type VolunteerCountsView = z.output<typeof volunteerCountsSchema>
