import {
  CONSENT_LIMIT_DEFINITIONS,
  INVITATION_LIFETIME_MS,
  INVITATION_LIMITS,
  mapLimits,
} from '@askee/consent/terms'
import { HOUR } from '@askee/core/units'
import { z } from 'zod'
import { get, post } from '../route.ts'
import { type ConsentView, consentSchema, manifestRequestSchema } from './consents.ts'
import { copyWarningsSchema } from './copy-warnings.ts'

/** The maximum length of an invitation link. A link with a whole manifest and bootstrap peers is far shorter. */
export const MAX_LINK_LENGTH = 16_384

/** A request to create an invitation with these terms. Omitted limits take their defaults. */
export const invitationRequestSchema = manifestRequestSchema.extend({
  lifetimeMs: manifestRequestSchema.shape.lifetimeMs.default(INVITATION_LIFETIME_MS),
  maxRenewals: manifestRequestSchema.shape.maxRenewals.unwrap().default(3),
  ...mapLimits((name) => CONSENT_LIMIT_DEFINITIONS[name].schema.default(INVITATION_LIMITS[name])),
  /** The default is higher for own machines and sites. */
  bandwidthMbpsMax: CONSENT_LIMIT_DEFINITIONS.bandwidthMbpsMax.schema.optional(),
  validForMs: manifestRequestSchema.shape.validForMs.default(30 * 24 * HOUR),
  /** Adds a secret, without which the invitation admits nobody. Askee publishes no such invitation. */
  private: z
    .strictObject({
      /** How many machines may join with it. Default: no limit. */
      maxMachines: z.int().min(1).max(100_000).optional(),
      /** Whether all machines that join with it are the researcher's own. */
      own: z.boolean().optional(),
      /** Makes all machines that join with it one volunteer with this label. They take one place, and have one vote. */
      site: z.string().min(1).max(64).optional(),
    })
    .optional(),
})
export type InvitationRequest = z.input<typeof invitationRequestSchema>

/** An invitation that this node created. */
export const ownInvitationSchema = z.object({
  id: z.string(),
  /** `askee://join/…` with the signed manifest and bootstrap peers, so that it can be reviewed offline. */
  link: z.string(),
  /** The short link for a QR code. It contains the manifest's digest and one address from which to fetch the manifest. */
  code: z.string(),
  /** From where the address in `code` can be reached. Volunteers elsewhere cannot use the short link. */
  reach: z.enum(['internet', 'network', 'machine']),
  /** Whether that address is a relay's, declared by `--announce` or `--relay`, or neither. */
  route: z.enum(['relay', 'declared', 'direct']),
  /** The invitation's web page, if this node serves one. */
  page: z.string().optional(),
  /** The deadline for accepting the invitation. */
  expires: z.number(),
  purpose: z.string(),
  kinds: consentSchema.shape.kinds,
  /** The limits that the invitation asks for. */
  limits: consentSchema.shape.limits,
  name: z.string().nullable(),
  domain: z.string().nullable(),
  created: z.number(),
  /** Set for a private invitation. Its `link` and `code` contain its secret, and must not be published. */
  private: z
    .object({
      /** `link` without the secret, for a web page. The page gets the secret from its URL fragment. */
      publicLink: z.string(),
      maxMachines: z.number().nullable(),
      /** How many machines have joined with it. */
      machines: z.number(),
      own: z.boolean(),
    })
    .optional(),
})
export type OwnInvitationView = z.output<typeof ownInvitationSchema>

/** Whether another computer can still join with the invitation. A pairing code, for example, has one place. */
export function hasFreePlace({ private: places }: Pick<OwnInvitationView, 'private'>): boolean {
  return places === undefined || places.maxMachines === null || places.machines < places.maxMachines
}

/** A request to open an invitation, given as a pasted link or a scanned QR code's text. */
export const joinRequestSchema = z.strictObject({ link: z.string().min(1).max(MAX_LINK_LENGTH) })

/** An invitation that a volunteer opened. It appears as a consent in the phase `invited`, because opening grants nothing. */
export const openedInvitationSchema = consentSchema.extend({
  /** The manifest as a compact JWS signed by `author`, so that a client can verify the signature itself. */
  manifest: z.string(),
  warnings: copyWarningsSchema,
})
export type OpenedInvitationView = z.output<typeof openedInvitationSchema>

/** Whether a requester's invitation still waits for the user's answer. Terms that the user drafted do not count. */
export function isWaitingInvitation(
  { phase, author, requester, expires }: ConsentView,
  now: number,
): boolean {
  return (phase === 'invited' || phase === 'reviewed') && author === requester && now < expires
}

const inboxSchema = z.object({
  /** Whether those who have this node's readiness signal can send it invitations. */
  isOpen: z.boolean(),
  /** All unanswered invitations, including those that the user or a watched domain opened. */
  waiting: z.array(consentSchema),
  /** The node IDs of the blocked senders. */
  blocked: z.array(z.string()),
})
export type InboxView = z.output<typeof inboxSchema>

/** Routes for invitations that a requester sends to a volunteer who has published readiness. */
export const inboxRoutes = {
  /** @throws AskeeError `invitation/*` or `domain/*` if there is no such invitation, or no verified signal */
  sendInvitation: post('/v1/invitations/send', {
    summary: 'Sends an invitation to the volunteers of a domain, or to the one that signed a readiness code',
    body: z.strictObject({
      to: z.string().min(1).max(MAX_LINK_LENGTH),
      /** A prefix of the invitation's ID. It may be omitted if only one invitation is valid. */
      invitation: z.string().max(64).optional(),
    }),
    response: z.object({
      invitation: z.string(),
      /** `problem` is null if the invitation was delivered. */
      recipients: z.array(
        z.object({ node: z.string(), problem: z.object({ code: z.string(), text: z.string() }).nullable() }),
      ),
    }),
  }),
  inbox: get('/v1/inbox', { summary: 'Unanswered invitations and blocked senders', response: inboxSchema }),
  openInbox: post('/v1/inbox/open', {
    summary: 'Opens the inbox, and signs a readiness code with which requesters can send invitations',
    response: z.object({ code: z.string() }),
  }),
  closeInbox: post('/v1/inbox/close', {
    summary: 'Closes the inbox, and invalidates all readiness signals',
    response: inboxSchema,
  }),
  /** @throws AskeeError `consent/unknown` */
  blockSender: post('/v1/inbox/:id/block', {
    summary: 'Blocks the sender of an invitation, and declines its unanswered ones',
    response: inboxSchema,
  }),
  /** @throws AskeeError `invitation/unknown` */
  unblockSender: post('/v1/inbox/senders/:node/unblock', {
    summary: 'Lets a blocked computer send invitations again',
    response: inboxSchema,
  }),
}

/** Routes for invitations, which a requester creates and a volunteer opens. */
export const invitationRoutes = {
  createInvitation: post('/v1/invitations', {
    summary: 'Creates a signed invitation, as a link and a code',
    body: invitationRequestSchema,
    response: ownInvitationSchema,
  }),
  /** Lists this node's invitations, newest first. */
  invitations: get('/v1/invitations', {
    summary: "This computer's invitations that are still valid",
    /** With `terms`, the last invitation is returned if none is valid, because the consents to it last longer. */
    query: z.object({ which: z.literal('terms').optional().catch(undefined) }),
    response: z.array(ownInvitationSchema),
    client: (send) => (which?: 'terms') => send({ query: { which } }),
  }),
  /** @throws AskeeError `invitation/unknown` */
  withdrawInvitation: post('/v1/invitations/:id/withdraw', {
    summary: 'Withdraws an invitation; consents that were granted remain',
    response: z.object({ id: z.string() }),
  }),
  invitationLink: get('/v1/consents/:id/link', {
    summary: 'The link of an invitation that this computer has opened',
    response: z.object({ link: z.string() }),
  }),
  /**
   * Opens an invitation without granting consent. `link` may also be a domain that publishes an invitation.
   * @throws AskeeError `invitation/not-askee`, `invitation/damaged`, `invitation/version`, `invitation/forged`,
   * `invitation/expired`, `invitation/unreachable`, `invitation/unknown`, `domain/*`
   */
  join: post('/v1/join', {
    summary: 'Opens an invitation by its link or code; it can then be reviewed and granted',
    body: joinRequestSchema,
    response: openedInvitationSchema,
    client: (send) => (link: string) => send({ body: { link } }),
  }),
  ...inboxRoutes,
}
