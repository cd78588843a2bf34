import type { invitationRoutes } from '@askee/client'
import { type ConsentRegistry, verifyConsentManifest } from '@askee/consent'
import { AskeeError, orUndefined } from '@askee/core'
import {
  buildFullLink,
  type InvitationErrorCode,
  isDomainLike,
  listLinkWarnings,
  ownInvitationError,
  refuseInvitation,
} from '@askee/discovery'
import type { Uses } from '../../http/components.ts'
import type { RouteHandlers } from '../../http/register-routes.ts'
import { toConsentView } from '../../http/views.ts'
import { createInboxHandlers } from './inbox-routes.ts'
import { createInvitationIssuer } from './issuer.ts'
import { listOwnNetworkWarnings } from './own-network.ts'

/** Handlers that create and open invitations. None of them grants consent. */
export function createInvitationHandlers(
  components: Uses<
    'consents' | 'domains' | 'inbox' | 'invitations' | 'mesh' | 'recoveryTerms' | 'requester' | 'signedCodes'
  >,
): RouteHandlers<typeof invitationRoutes> {
  const { invitations, domains, consents } = components
  const { admission } = components.requester
  const issuer = createInvitationIssuer(components)

  return {
    ...createInboxHandlers(components),
    createInvitation: ({ body }) => issuer.create(body),
    invitations: ({ query }) => issuer.list(query.which),
    withdrawInvitation: ({ params }) => ({
      id: invitations.withdraw(params.id, (id) => admission.withdrawInvitation(id)),
    }),
    invitationLink: ({ params }) => {
      const { id, signed } = consents.show(params.id)
      const access = invitations.secrets().findLast(({ invitation }) => invitation === id)
      const { stun } = invitations.intermediariesOf(id)
      return { link: buildFullLink(signed, invitations.peersOf(id), access, stun) }
    },
    join: async ({ body: { link }, signal }) => {
      // Any QR code may contain a web address, and scanning one must not contact its host.
      const isDomain = isDomainLike(link) && !link.includes('://')
      const found = isDomain ? await domains.invitation(link, signal) : { link, peers: [] }
      const { manifest, peers, secret, stun } = await invitations.open(found.link, signal)
      if (orUndefined(() => verifyConsentManifest(manifest))?.manifest.requester === components.identity.id)
        throw ownInvitationError()
      const entry = invited(consents, manifest)
      invitations.remember(entry.id, peers, entry.manifest.until, secret)
      invitations.remember(entry.id, found.peers, entry.manifest.until)
      invitations.rememberStun(entry.id, stun)
      const isReached = components.mesh.isConnected(entry.manifest.requester)
      const warnings = [
        ...listLinkWarnings(link),
        ...(isReached ? [] : listOwnNetworkWarnings(invitations.peersOf(entry.id))),
      ]
      return { ...toConsentView(entry), manifest, ...(warnings.length > 0 && { warnings }) }
    },
  }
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
