import type { invitationRequestSchema, OwnInvitationView } from '@askee/client'
import { verifyConsentManifest } from '@askee/consent'
import { flattenLimits, INVITATION_LIMITS, OWN_BANDWIDTH_MBPS } from '@askee/consent/terms'
import { createInvitationSecret, type OwnInvitation } from '@askee/discovery'
import { createIdentity } from '@askee/keys'
import type { z } from 'zod'
import type { Uses } from '../../http/components.ts'
import { signOwnManifest } from '../consents/terms.ts'
import { withdrawUnlistedInvitations } from './service.ts'

type InvitationLimits = { maxMachines: number | null; machines: number; isOwn: boolean }

/** Signs and lists this node's invitations, and registers the private ones for admission. */
export interface InvitationIssuer {
  create(request: z.output<typeof invitationRequestSchema>): OwnInvitationView
  /** The valid invitations, newest first. With `terms`, the last one is returned if none is valid. */
  list(which?: 'terms'): OwnInvitationView[]
}

export function createInvitationIssuer(
  components: Uses<'invitations' | 'recoveryTerms' | 'requester'>,
): InvitationIssuer {
  const { invitations, init } = components
  const { admission } = components.requester
  const linkOptions = () => ({
    includesPrivate: true,
    isRestricted: admission.mode !== 'anyone' && admission.mode !== 'any-invitation',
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
    create({ private: limits, ...terms }) {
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
        admission.addInvitation({ id, secret, until, maxMachines, isOwn, ...site })
      }
      withdrawUnlistedInvitations(admission, invitations)
      // A short invitation may have expired by now.
      const created = invitations.own({ ...linkOptions(), includesEnded: true }).find((one) => one.id === id)
      return toView(created as OwnInvitation, limits && { maxMachines, machines: 0, isOwn })
    },
    list(which) {
      const valid = list()
      if (valid.length > 0 || which !== 'terms') return valid
      return invitations.own({ includesPrivate: true, includesEnded: true }).slice(0, 1).map(invitationView)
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
