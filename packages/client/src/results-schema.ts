import { z } from 'zod'
import { campaignSchema, campaignStateSchema, digest, taskFailureSchema, taskSchema } from './schema.ts'

/** A task whose result names its output instead of holding it. */
const taskOverviewSchema = taskSchema.extend({
  result: taskSchema.shape.result.unwrap().extend({ output: digest }).nullable(),
})

/** A campaign without outputs: its size does not grow with them. */
export const campaignOverviewSchema = campaignSchema.extend({ tasks: z.array(taskOverviewSchema) })
export type CampaignOverviewView = z.output<typeof campaignOverviewSchema>

/** One line of a campaign's results, as its tasks are decided. The last one is `over`; a stream that ends without it was cut. */
export const resultSchema = z.discriminatedUnion('type', [
  z.object({
    type: z.literal('accepted'),
    index: z.number().int(),
    /** How the task ended, if not by returning. */
    trap: z.string().nullable(),
    digest,
    /** Base64; null when it is large: read it by its digest. */
    output: z.string().nullable(),
    /** Decimal. Older agents omit it. */
    fuel: z.string().optional(),
    cpuTimeMs: taskSchema.shape.cpuTimeMs,
  }),
  z.object({
    type: z.literal('undecidable'),
    index: z.number().int(),
    reason: z.string(),
    failure: taskFailureSchema.optional(),
  }),
  z.object({ type: z.literal('over'), state: campaignStateSchema }),
])
export type ResultView = z.output<typeof resultSchema>
