import { z } from 'zod'

/** What a machine stores about its fleet. */
export const membershipSchema = z.strictObject({
  name: z.string(),
  at: z.string(),
  service: z.string(),
  /** This machine's host name when it joined, or null if that is unknown. */
  host: z.string().nullable(),
  certificate: z.strictObject({ pem: z.string(), renew: z.number() }).nullable(),
  policy: z
    .strictObject({
      number: z.number(),
      at: z.number(),
      /** Null if the policy has none, and false while they are unknown. The policy is then requested again. */
      rules: z.union([z.string(), z.null(), z.literal(false)]),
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
