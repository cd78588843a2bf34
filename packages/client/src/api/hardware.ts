import { z } from 'zod'
import { get } from '../route.ts'

export const hardwareRoutes = {
  hardware: get('/v1/hardware', {
    summary: "This computer's hardware, and the share of it that the rules allow",
    response: z.object({
      /** `away` and `here` are the CPUs that tasks may keep busy while the user is away or present. */
      processors: z.object({
        model: z.string().nullable(),
        total: z.number(),
        away: z.number(),
        here: z.number(),
      }),
      memory: z.object({ totalBytes: z.number(), allowedBytes: z.number() }),
      hasBattery: z.boolean(),
      /** Minutes without input after which the user counts as away; null on an unattended machine. */
      awayAfter: z.number().nullable(),
    }),
  }),
}
