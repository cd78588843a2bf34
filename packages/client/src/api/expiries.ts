import { z } from 'zod'
import { get } from '../route.ts'

/** The kinds of thing that expire without renewing themselves. */
export const EXPIRY_KINDS = [
  /** The consents of this project's volunteers. One entry covers all upcoming ones, and one all that have expired. */
  'volunteer-consents',
  /** This computer's consent to a project. */
  'consent',
  /** The offer to help a project again after a restore. */
  'restored-consent',
  /** One of this project's invitations, with its links, codes and page. */
  'invitation',
  /** A manifest that `askee consent offer` signed. */
  'invitation-file',
  /** The certificate that `askee keys request` asked for. */
  'certificate',
  /** The signed record that `askee announce` printed for a domain. */
  'announcement',
  /** The code of this computer's inbox. */
  'inbox-code',
  /** A running job's deadline. */
  'job',
] as const
export type ExpiryKind = (typeof EXPIRY_KINDS)[number]

export const expirySchema = z.object({
  /** Stays the same until the entry expires, also across restarts. */
  id: z.string(),
  /** One of `EXPIRY_KINDS`. A newer agent may add more. */
  kind: z.string(),
  /** The time of expiry, in milliseconds since 1970. Of several, the one that is nearest to now. */
  at: z.number(),
  hasExpired: z.boolean(),
  /** How many things the entry covers. */
  count: z.number().int(),
  /** What expires, the effect and the remedy, in English. It may quote untrusted text. */
  message: z.string(),
})
export type ExpiryView = z.output<typeof expirySchema>

/** The route for the expiries of all features. */
export const expiryRoutes = {
  expiries: get('/v1/expiries', {
    summary: 'What expires within a week or has just expired, the earliest first',
    response: z.array(expirySchema),
    client: (send) => (signal?: AbortSignal) => send({ signal }),
  }),
}
