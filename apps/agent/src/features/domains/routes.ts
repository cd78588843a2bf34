import type { DomainLookupResultView, domainRoutes } from '@askee/client'
import { verifyConsentManifest } from '@askee/consent'
import { AskeeError } from '@askee/core'
import {
  type DomainDiscoveryResult,
  isPeerAddress,
  parseDomainName,
  refuseInvitation,
  signParticipationLine,
  toUnicodeDomain,
  WELL_KNOWN_PATH,
} from '@askee/discovery'
import type { Uses } from '../../http/components.ts'
import type { RouteHandlers } from '../../http/register-routes.ts'
import { toInvitationError } from '../invitations/routes.ts'

type Participant = DomainLookupResultView['participants'][number]

export function createDomainHandlers(
  components: Uses<'domainWatch' | 'domains' | 'inbox' | 'invitations' | 'signedCodes'>,
): RouteHandlers<typeof domainRoutes> {
  const { identity, domains, domainWatch, invitations, inbox, clock } = components

  return {
    announce: ({ body: { domain: name, peers } }) => {
      const domain = parseDomainName(name)
      const invalid = peers.find((peer) => !isPeerAddress(peer))
      if (invalid !== undefined) {
        throw new AskeeError(
          'control/bad-request',
          `${invalid} is not a peer address. An address ends with the peer's id: /ip4/…/tcp/…/p2p/12D3KooW…`,
        )
      }
      const invitation = invitations
        .own()
        .find(({ manifest }) => verifyConsentManifest(manifest).manifest.domain === domain)
      // A project's announcement ends with its invitation, and its own server signs one for each visitor.
      if (invitation === undefined && domain !== components.init.domain)
        components.signedCodes.recordPublished('announcement', domain)
      const sign = (link: string | undefined): string =>
        signParticipationLine(identity, {
          domain,
          capabilities: [link === undefined ? 'volunteer' : 'requester'],
          announced: clock.now(),
          peers,
          ticket: link === undefined ? (inbox.ticket() ?? undefined) : undefined,
          invitation: link ?? null,
        })
      return {
        domain,
        node: identity.id,
        record: { name: `_askee.${domain}`, value: sign(invitation?.code) },
        file: { url: `https://${domain}${WELL_KNOWN_PATH}`, line: sign(invitation?.link) },
        invitation: invitation?.id ?? null,
      }
    },
    discover: async ({ body, signal }) =>
      discoveredView(await domains.discover(body.domain, signal), clock.now()),
    watchedDomains: () => domainWatch.list(),
    watchDomain: async ({ body, signal }) =>
      discoveredView(await domainWatch.watch(body.domain, signal), clock.now()),
    forgetDomain: ({ body }) => {
      domainWatch.forget(body.domain)
      return domainWatch.list()
    },
  }
}

function discoveredView(found: DomainDiscoveryResult, now: number): DomainLookupResultView {
  const { domain } = found
  const problems: DomainLookupResultView['problems'] = [...found.problems]
  const participants = found.participants.map(({ ticket, ...listed }) => {
    const one = { ...listed, ...(ticket !== undefined && { inbox: ticket }) }
    const lists = { sources: [...one.sources], capabilities: [...one.capabilities], peers: [...one.peers] }
    try {
      return { ...one, ...lists, invitation: invitationView(one, now) }
    } catch (error) {
      const { code, message } = toInvitationError(error)
      problems.push({ source: 'wellknown', code, text: message })
      return { ...one, ...lists, invitation: null }
    }
  })
  return { domain, written: toUnicodeDomain(domain) ?? null, participants, problems }
}

/** @throws AskeeError `invitation/*`, `consent/*` if the invitation cannot be accepted */
function invitationView(
  { node, invitation }: DomainDiscoveryResult['participants'][number],
  now: number,
): Participant['invitation'] {
  if (invitation === null) return null
  const { link, manifest } = invitation
  if (manifest === null) return { link, asks: null }
  const { requester, name, terms, until } = verifyConsentManifest(manifest).manifest
  if (requester !== node) {
    const text = `The invitation listed for the computer ${node} belongs to a different computer.`
    throw refuseInvitation('invitation/forged', text)
  }
  if (until <= now) {
    const text = 'The published invitation has expired. Its owner has to publish a new one.'
    throw refuseInvitation('invitation/expired', text)
  }
  const kinds = [...terms.permissions.tasks.kinds]
  return { link, asks: { name, purpose: terms.purposes.join('; '), kinds, expires: until } }
}
