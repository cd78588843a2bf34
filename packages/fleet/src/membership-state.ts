import { z } from 'zod'

/** What a machine stores about its fleet. */
export const membershipSchema = z.strictObject({
  name: z.string(),
  at: z.string(),
  service: z.string(),
  /** This machine's host name when it joined. Absent in older files. */
  host: z.string().optional(),
  certificate: z.strictObject({ pem: z.string(), renew: z.number() }).nullable(),
  policy: z
    .strictObject({
      number: z.number(),
      at: z.number(),
      /** Absent in older files. */
      rules: z.string().nullable().optional(),
      invitations: z.array(z.string()),
      peers: z.array(z.string()),
      /** Errors from applying the policy's rules. */
      problems: z.array(z.string()),
    })
    .nullable(),
  /** The consent that was granted for each invitation of the policy. */
  given: z.array(z.strictObject({ link: z.string(), consent: z.string() })),
  seen: z.number().nullable(),
  problems: z.array(z.string()),
})
export type Membership = z.output<typeof membershipSchema>
