import type { invitationRoutes, OwnInvitationView } from '@askee/client'
import { type ConsentRegistry, verifyConsentManifest } from '@askee/consent'
import { flattenLimits } from '@askee/consent/terms'
import { AskeeError } from '@askee/core'
import {
  buildFullLink,
  type InvitationErrorCode,
  isDomainLike,
  type OwnInvitation,
  refuseInvitation,
} from '@askee/discovery'
import type { Uses } from '../../http/components.ts'
import { createDisconnectSignal, type RouteHandlers } from '../../http/register-routes.ts'
import { toConsentView } from '../../http/views.ts'
import { signOwnManifest } from '../consents/terms.ts'
import { createInboxHandlers } from './inbox-routes.ts'

/** Handlers that create and open invitations. None of them grants consent. */
export function createInvitationHandlers(
  components: Uses<'consents' | 'domains' | 'inbox' | 'invitations' | 'mesh'>,
): RouteHandlers<typeof invitationRoutes> {
  const { invitations, domains, consents, init } = components
  const view = (invitation: OwnInvitation): OwnInvitationView => {
    const shown = invitationView(invitation)
    return shown.domain === init.domain
      ? { ...shown, page: `https://${shown.domain}/${shown.id.slice(0, 8)}/` }
      : shown
  }

  return {
    ...createInboxHandlers(components),
    createInvitation: ({ body }) => {
      const manifest = signOwnManifest(components, { ...body, domain: body.domain ?? init.domain })
      const { id, until } = verifyConsentManifest(manifest).manifest
      return view(invitations.add({ id, manifest, until }))
    },
    invitations: () => invitations.own().map(view),
    withdrawInvitation: ({ params }) => ({ id: invitations.withdraw(params.id) }),
    invitationLink: ({ params }) => {
      const { id, signed } = consents.show(params.id)
      return { link: buildFullLink(signed, invitations.peersOf(id)) }
    },
    join: async ({ body: { link } }, reply) => {
      const signal = createDisconnectSignal(reply)
      const found = isDomainLike(link) ? await domains.invitation(link, signal) : { link, peers: [] }
      const { manifest, peers } = await invitations.open(found.link, signal)
      const entry = invited(consents, manifest)
      for (const all of [peers, found.peers]) invitations.remember(entry.id, all, entry.manifest.until)
      return { ...toConsentView(entry), manifest }
    },
  }
}

function invitationView({
  id,
  link,
  code,
  reach,
  route,
  created,
  manifest,
  until,
}: OwnInvitation): OwnInvitationView {
  const { name, domain, terms } = verifyConsentManifest(manifest).manifest
  const asked = {
    purpose: terms.purposes.join('; '),
    kinds: [...terms.permissions.tasks.kinds],
    limits: flattenLimits(terms.permissions),
  }
  return { id, link, code, reach, route, created, expires: until, ...asked, name, domain }
}

/** Maps the error code of an invalid consent manifest to the code and message shown to a user who opens the invitation. */
const USER_MESSAGES: Readonly<Record<string, readonly [InvitationErrorCode, string]>> = {
  'consent/signature': [
    'invitation/forged',
    'This invitation is not from the sender it names: its signature is wrong. It was changed or forged. Ask for it again through another channel.',
  ],
  'consent/issuer': [
    'invitation/forged',
    'This invitation was signed by somebody other than the requester. Do not use it.',
  ],
  'consent/expired': ['invitation/expired', 'This invitation has expired. Ask for a new one.'],
  'consent/version': [
    'invitation/version',
    'This invitation was made by another version of Askee. Install the newest version, and open it again.',
  ],
}
const DAMAGED = ['consent/malformed', 'consent/header', 'consent/type', 'consent/algorithm']

function invited(consents: ConsentRegistry, manifest: string): ReturnType<ConsentRegistry['invite']> {
  try {
    return consents.invite(manifest)
  } catch (error) {
    throw toInvitationError(error)
  }
}

/** Rewords a manifest's error for the user. Rethrows anything that is not an AskeeError. */
export function toInvitationError(error: unknown): AskeeError {
  if (!(error instanceof AskeeError)) throw error
  const reworded = USER_MESSAGES[error.code]
  if (reworded !== undefined) return refuseInvitation(...reworded, error)
  if (!DAMAGED.includes(error.code)) return error
  const text =
    'This invitation is damaged: a part of it is missing or was changed. Copy or scan all of it again.'
  return refuseInvitation('invitation/damaged', text, error)
}
