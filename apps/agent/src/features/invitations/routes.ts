import type { invitationRoutes, OwnInvitationView } from '@askee/client'
import { type ConsentRegistry, verifyConsentManifest } from '@askee/consent'
import { flattenLimits, INVITATION_LIMITS, OWN_BANDWIDTH_MBPS } from '@askee/consent/terms'
import { AskeeError } from '@askee/core'
import {
  buildFullLink,
  createInvitationSecret,
  type InvitationErrorCode,
  isDomainLike,
  type OwnInvitation,
  refuseInvitation,
} from '@askee/discovery'
import { createIdentity } from '@askee/keys'
import type { Uses } from '../../http/components.ts'
import { createDisconnectSignal, type RouteHandlers } from '../../http/register-routes.ts'
import { toConsentView } from '../../http/views.ts'
import { signOwnManifest } from '../consents/terms.ts'
import { listActiveVolunteers } from '../volunteers/roster.ts'
import { createInboxHandlers } from './inbox-routes.ts'
import { withdrawUnlistedInvitations } from './service.ts'

type InvitationLimits = { maxMachines: number | null; machines: number; isOwn: boolean }

/** Handlers that create and open invitations. None of them grants consent. */
export function createInvitationHandlers(
  components: Uses<'consents' | 'domains' | 'inbox' | 'invitations' | 'mesh' | 'requester' | 'trust'>,
): RouteHandlers<typeof invitationRoutes> {
  const { invitations, domains, consents, init, trust, clock } = components
  const { admission } = components.requester
  const linkOptions = () => ({
    includesPrivate: true,
    isRestricted: (admission.policy().mode ?? 'anyone') !== 'anyone',
  })
  const toView = (invitation: OwnInvitation, limits?: InvitationLimits): OwnInvitationView => {
    const { id, publicLink } = invitation
    const shown = invitationView(invitation)
    if (shown.domain === init.domain) shown.page = `https://${shown.domain}/${id.slice(0, 8)}/`
    if (limits === undefined) return shown
    const { maxMachines, machines, isOwn: own } = limits
    return { ...shown, private: { publicLink, maxMachines, machines, own } }
  }
  const list = (): OwnInvitationView[] => {
    const limits = new Map(admission.invitations().map((one) => [one.id, one]))
    return invitations
      .own(linkOptions())
      .filter(({ id, link, publicLink }) => link === publicLink || limits.has(id))
      .map((invitation) => toView(invitation, limits.get(invitation.id)))
  }

  return {
    ...createInboxHandlers(components),
    createInvitation: ({ body: { private: limits, ...terms } }) => {
      const isOwnOrSite = limits?.own === true || limits?.site !== undefined
      const { bandwidthMbpsMax = isOwnOrSite ? OWN_BANDWIDTH_MBPS : INVITATION_LIMITS.bandwidthMbpsMax } =
        terms
      const manifest = signOwnManifest(components, {
        ...terms,
        bandwidthMbpsMax,
        domain: terms.domain ?? init.domain,
      })
      const { id, until } = verifyConsentManifest(manifest).manifest
      const secret = limits && createInvitationSecret(components.random, limits.site !== undefined)
      invitations.add({ id, manifest, until, ...(secret && { secret }) })
      const { maxMachines = null, own: isOwn = false, site: label } = limits ?? {}
      if (secret) {
        // The key is discarded, so that no node can pose as the site.
        const site = label && { site: { id: createIdentity(components.random).id, label } }
        // Own machines and sites join a public project without closing it.
        const isPublic =
          invitations.own().length > 0 || listActiveVolunteers(trust.volunteers, clock.now()).length > 0
        if (admission.policy().mode === null && !((isOwn || site) && isPublic))
          admission.setPolicy({ mode: 'invited' })
        admission.addInvitation({ id, secret, until, maxMachines, isOwn, ...site })
      }
      withdrawUnlistedInvitations(admission, invitations)
      // A short invitation may have expired by now.
      const created = invitations.own({ ...linkOptions(), includesEnded: true }).find((one) => one.id === id)
      return toView(created as OwnInvitation, limits && { maxMachines, machines: 0, isOwn })
    },
    invitations: ({ query }) => {
      const valid = list()
      if (valid.length > 0 || query.which !== 'terms') return valid
      return invitations.own({ includesPrivate: true, includesEnded: true }).slice(0, 1).map(invitationView)
    },
    withdrawInvitation: ({ params }) => ({
      id: invitations.withdraw(params.id, (id) => admission.withdrawInvitation(id)),
    }),
    invitationLink: ({ params }) => {
      const { id, signed } = consents.show(params.id)
      const access = invitations.secrets().findLast(({ invitation }) => invitation === id)
      const { stun } = invitations.intermediariesOf(id)
      return { link: buildFullLink(signed, invitations.peersOf(id), access, stun) }
    },
    join: async ({ body: { link } }, reply) => {
      const signal = createDisconnectSignal(reply)
      // Any QR code may contain a web address, and scanning one must not contact its host.
      const isDomain = isDomainLike(link) && !link.includes('://')
      const found = isDomain ? await domains.invitation(link, signal) : { link, peers: [] }
      const { manifest, peers, secret, stun } = await invitations.open(found.link, signal)
      const entry = invited(consents, manifest)
      invitations.remember(entry.id, peers, entry.manifest.until, secret)
      invitations.remember(entry.id, found.peers, entry.manifest.until)
      invitations.rememberStun(entry.id, stun)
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
