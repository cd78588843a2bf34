import { dirname } from 'node:path'
import type {
  consentRoutes,
  RevocationResultView,
  TokenVerdictView,
  TokenVerificationRequest,
  VolunteerChoices,
} from '@askee/client'
import type { Worker } from '@askee/compute'
import {
  type ConsentChoices,
  type ConsentRegistry,
  type ConsentReview,
  inspectToken,
  type RevocationLookup,
  type RevocationStore,
} from '@askee/consent'
import { AskeeError, type Clock, errorCode, errorText, type NodeId, type Random } from '@askee/core'
import type { DomainDiscovery, InvitationService } from '@askee/discovery'
import type { Identity } from '@askee/keys'
import { type Executor, enforcesCpuLimit } from '@askee/sandbox'
import type { TrustStore } from '@askee/trust'
import type { RouteHandlers } from '../../http/register-routes.ts'
import { toConsentView } from '../../http/views.ts'
import { requesterReputation } from '../trust/requester-reputation.ts'
import { assertLimitsFitMachine, readMachineCapacity } from './machine-limits.ts'
import { assertMinimumReputationMet, signOwnManifest, toConsentChoices, toConsentTerms } from './terms.ts'

export interface ConsentRouteComponents {
  /** This node's identity, which signs its manifests. */
  readonly identity: Identity
  readonly consents: ConsentRegistry
  readonly revocations: RevocationStore
  readonly lookup: RevocationLookup
  readonly executor: Executor
  readonly worker: Worker
  readonly trust: TrustStore
  /** Connects to a requester as soon as the owner has granted consent. */
  readonly invitations: InvitationService
  readonly domains: DomainDiscovery
  readonly clock: Clock
  readonly random: Random
  /** Revokes one consent or all, and resolves when their tasks are stopped and their data is erased. */
  readonly revoke: (which: string | 'all', reason: string) => Promise<RevocationResultView>
  /**
   * Checks that this node may grant consents now.
   * @throws AskeeError `audit/*`, `store/*` while this node's data is known to have been rolled back
   */
  readonly assertMayGrant: () => void
  /** The path of `runtime.json` in the data directory. */
  readonly runtime: string
}

/** Handlers of the consent routes. They sign a consent only if the user accepted a consent text that this agent generated. */
export function createConsentHandlers(
  components: ConsentRouteComponents,
): RouteHandlers<typeof consentRoutes> {
  const { consents, executor, invitations, domains } = components
  const checkedChoices = (id: string, body: VolunteerChoices): ConsentChoices => {
    const choices = toConsentChoices(body)
    const { requester } = consents.show(id).manifest
    assertMinimumReputationMet(choices.minReputation, requesterReputation(components.trust, requester))
    return choices
  }
  // This machine's containment is part of the text that the owner agrees to.
  const review = (
    id: string,
    choices: ConsentChoices,
  ): ConsentReview & { readonly domainConfirmed: boolean } => {
    const description = executor.describe()
    const processor = enforcesCpuLimit(description) ? 'held' : 'not-held'
    const { domain, requester } = consents.show(id).manifest
    const domainConfirmed = domain !== null && domains.isConfirmed(domain, requester)
    const domainStatus = domainConfirmed ? 'confirmed' : 'unconfirmed'
    return { ...consents.review(id, choices, description.tier, processor, domainStatus), domainConfirmed }
  }

  return {
    consentText: ({ body }) => {
      const { requester, ...terms } = body
      assertLimitsFitMachine(readMachineCapacity(dirname(components.runtime)), terms)
      assertMinimumReputationMet(
        terms.minReputation,
        requesterReputation(components.trust, requester as NodeId),
      )
      const { id } = consents.propose(requester as NodeId, toConsentTerms(terms))
      return review(id, {})
    },
    grant: (request) => {
      components.assertMayGrant()
      const { textDigest, requester, ...terms } = request.body
      const { id } = consents.propose(requester as NodeId, toConsentTerms(terms))
      return toConsentView(consents.grant(id, textDigest))
    },
    signManifest: ({ body }) => ({
      manifest: signOwnManifest(components, body),
    }),
    invite: ({ body }) => toConsentView(consents.invite(body.manifest)),
    review: ({ params, body }) => review(params.id, checkedChoices(params.id, body)),
    agree: (request) => {
      components.assertMayGrant()
      const entry = consents.grant(request.params.id, request.body.textDigest)
      void invitations.meet()
      return toConsentView(entry)
    },
    refuseConsent: ({ params, body }) => toConsentView(consents.refuse(params.id, body.reason)),
    renew: (request) => {
      components.assertMayGrant()
      const { params, body } = request
      return toConsentView(consents.renew(params.id, checkedChoices(params.id, body)))
    },
    suspend: ({ params, body }) => toConsentView(consents.suspend(params.id, body.reason)),
    resume: ({ params }) => {
      components.assertMayGrant()
      return toConsentView(consents.resume(params.id))
    },
    revoke: ({ params, body }) => components.revoke(params.id, body.reason),
    revokeAll: ({ body }) => components.revoke('all', body.reason),
    consents: ({ query }) =>
      consents
        .list()
        .filter(({ claims }) => query.which === 'all' || claims !== null)
        .map(toConsentView),
    consentHistory: async ({ query }) => {
      await consents.history.settled()
      return consents.history.entries(
        query.consent === undefined ? undefined : consents.show(query.consent).id,
      )
    },
    verifyConsent: ({ body }) => verifyConsent(components, body),
    consentToken: ({ params }) => {
      const { token, id } = consents.show(params.id)
      if (token === null) throw new AskeeError('consent/unknown', `nothing was granted under ${id}`)
      return { token }
    },
    consent: async ({ params }) => {
      const entry = consents.show(params.id)
      const [token] = entry.tokens
      const use = token === undefined ? undefined : await components.worker.storageUse(token)
      const storage = use === undefined ? null : { usedBytes: use.used, allowedBytes: use.allowed }
      const isOpen = entry.phase === 'invited' || entry.phase === 'reviewed'
      return { ...toConsentView(entry), storage, manifest: isOpen ? entry.signed : null }
    },
  }
}

/** Checks whether a consent token is valid, whichever requester it was issued to. The request gives the token or a consent ID. */
async function verifyConsent(
  components: ConsentRouteComponents,
  request: TokenVerificationRequest,
): Promise<TokenVerdictView> {
  const { clock, revocations, lookup, consents } = components
  const noClaims = { id: null, grantor: null, subject: null, audience: null, expires: null }
  let claims: Omit<TokenVerdictView, 'valid' | 'code' | 'detail'> = noClaims
  try {
    const token = 'token' in request ? request.token : consents.show(request.consent).token
    if (token === null) throw new AskeeError('consent/unknown', 'nothing was granted, so there is no token')
    const consent = inspectToken(token)
    const { id, grantor, subject, audience, expires } = consent
    claims = { id, grantor, subject, audience, expires }
    inspectToken(token, clock.now())
    const own = consents.list().find(({ tokens }) => tokens.includes(id))
    if (own?.phase === 'revoked') throw new AskeeError('consent/revoked', 'you revoked this consent')
    // This node may have missed the revocation of another node's consent.
    if (own === undefined) await lookup.look(consent)
    revocations.check(consent)
    if (own?.phase === 'suspended') throw new AskeeError('consent/suspended', 'you suspended this consent')
    return { valid: true, code: null, detail: null, ...claims }
  } catch (error) {
    const code = errorCode(error)
    // The code has a field of its own, so the detail omits it.
    const detail = code === undefined ? errorText(error) : (error as Error).message
    return { valid: false, code: code ?? 'consent/internal', detail, ...claims }
  }
}
