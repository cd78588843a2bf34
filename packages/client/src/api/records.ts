import { z } from 'zod'
import { post } from '../route.ts'

export const recordOptionsSchema = z.strictObject({
  /** Files of inputs and of shared data above this size are left out, and named by their digests. */
  maxInputBytes: z.int().min(0).optional(),
  authors: z.array(z.string().min(1).max(200)).max(100).optional(),
  license: z
    .string()
    .regex(/^[A-Za-z0-9][A-Za-z0-9.+-]{0,63}$/, 'expected an SPDX identifier, such as CC-BY-4.0')
    .optional(),
})

export const recordRoutes = {
  /** @throws AskeeError `compute/running`, `record/unavailable` */
  jobRecord: post('/v1/campaigns/:id/record', {
    summary: "The signed record of a campaign's whole job, as a ZIP archive",
    body: recordOptionsSchema,
    isBodyOptional: true,
    response: 'bytes',
    client:
      (send) =>
      async (id: string, body: z.input<typeof recordOptionsSchema> = {}) =>
        (await send({ params: { id }, body })).parts(),
  }),
}
