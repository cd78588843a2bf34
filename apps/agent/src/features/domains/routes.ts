import type { DomainLookupResultView, domainRoutes } from '@askee/client'
import { verifyConsentManifest } from '@askee/consent'
import { AskeeError, type Clock } from '@askee/core'
import {
  type DomainDiscovery,
  type DomainDiscoveryResult,
  type DomainWatcher,
  type InvitationService,
  isPeerAddress,
  parseDomainName,
  refuseInvitation,
  signParticipationLine,
  toUnicodeDomain,
  WELL_KNOWN_PATH,
} from '@askee/discovery'
import type { Identity } from '@askee/keys'
import { createDisconnectSignal } from '../../http/disconnect-signal.ts'
import type { RouteHandlers } from '../../http/register-routes.ts'
import { toInvitationError } from '../invitations/routes.ts'

export interface DomainRouteComponents {
  /** This node's identity, which signs the participation line that `askee announce` prints. */
  readonly identity: Identity
  readonly domains: DomainDiscovery
  readonly domainWatch: DomainWatcher
  readonly invitations: InvitationService
  readonly clock: Clock
}

type Participant = DomainLookupResultView['participants'][number]

export function createDomainHandlers(components: DomainRouteComponents): RouteHandlers<typeof domainRoutes> {
  const { identity, domains, domainWatch, invitations, clock } = components

  return {
    announce: ({ body }) => {
      const { domain: name, peers } = body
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
      const sign = (link: string | undefined): string =>
        signParticipationLine(identity, {
          domain,
          capabilities: [link === undefined ? 'volunteer' : 'requester'],
          announced: clock.now(),
          peers,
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
    discover: async ({ body }, reply) => {
      const { domain } = body
      return discoveredView(await domains.discover(domain, createDisconnectSignal(reply)), clock.now())
    },
    watchedDomains: () => domainWatch.list(),
    watchDomain: async ({ body }, reply) => {
      const { domain } = body
      return discoveredView(await domainWatch.watch(domain, createDisconnectSignal(reply)), clock.now())
    },
    forgetDomain: ({ body }) => {
      domainWatch.forget(body.domain)
      return domainWatch.list()
    },
  }
}

function discoveredView(
  { domain, participants, problems }: DomainDiscoveryResult,
  now: number,
): DomainLookupResultView {
  const all: DomainLookupResultView['problems'] = [...problems]
  return {
    domain,
    written: toUnicodeDomain(domain) ?? null,
    participants: participants.map((one) => {
      const base = {
        ...one,
        sources: [...one.sources],
        capabilities: [...one.capabilities],
        peers: [...one.peers],
      }
      try {
        return { ...base, invitation: invitationView(one, now) }
      } catch (error) {
        const { code, message } = toInvitationError(error)
        all.push({ source: 'wellknown', code, text: message })
        return { ...base, invitation: null }
      }
    }),
    problems: all,
  }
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
    throw refuseInvitation(
      'invitation/forged',
      `The invitation listed for the computer ${node} belongs to a different computer.`,
    )
  }
  if (until <= now) {
    throw refuseInvitation(
      'invitation/expired',
      'The published invitation has expired. Its owner has to publish a new one.',
    )
  }
  const asks = {
    name,
    purpose: terms.purposes.join('; '),
    kinds: [...terms.permissions.tasks.kinds],
    expires: until,
  }
  return { link, asks }
}
