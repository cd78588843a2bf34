import { z } from 'zod'
import { campaignIdField } from './fields.ts'

export const campaignStatusRequestSchema = z.strictObject({ v: z.literal(1), campaign: campaignIdField })

/** A requester's unsigned report of a campaign's progress, used only for display. */
export const campaignStatusSchema = z
  .strictObject({
    tasks: z.number().int().positive(),
    decided: z.number().int().nonnegative(),
    /** Median fuel of the tasks that finished without a trap, to two significant digits; 0 if there are none. */
    medianFuel: z.number().nonnegative(),
  })
  .refine(({ tasks, decided }) => decided <= tasks)
export type CampaignStatus = z.output<typeof campaignStatusSchema>
