import { availableParallelism } from 'node:os'
import { dirname } from 'node:path'
import {
  type consentRoutes,
  formatReplacementReason,
  type TokenVerdictView,
  type TokenVerificationRequest,
  TRIAL_CHOICES,
  toConsentChoices,
  toVolunteerChoices,
  type VolunteerChoices,
} from '@askee/client'
import {
  type ConsentChoices,
  type ConsentEntry,
  inspectToken,
  listLoweredTerms,
  verifyConsentManifest,
} from '@askee/consent'
import { AskeeError, errorCode, errorText, isExpiryInDoubt, type NodeId } from '@askee/core'
import { enforcesCpuLimit } from '@askee/sandbox'
import type { Uses } from '../../http/components.ts'
import type { RouteHandlers } from '../../http/register-routes.ts'
import { toConsentView } from '../../http/views.ts'
import { countAllowedProcessors } from '../compute/slots.ts'
import { createExpiryService, isSameProject, isTrialConsent } from './expiry.ts'
import { assertLimitsFitMachine, readMachineCapacity } from './machine-limits.ts'
import { listRelated, listReplaced } from './relationship.ts'
import { assertMinimumReputationMet, signOwnManifest, toConsentTerms } from './terms.ts'

type Components = Uses<
  | 'audit'
  | 'consentService'
  | 'consents'
  | 'dismissedExpiries'
  | 'domains'
  | 'executor'
  | 'governorService'
  | 'invitations'
  | 'lookup'
  | 'membership'
  | 'periodReporter'
  | 'recoveryTerms'
  | 'requesterReputation'
  | 'revocations'
  | 'signedCodes'
  | 'suspectedProjects'
  | 'worker'
>

/** Handlers of the consent routes. They sign a consent only if the user accepted a consent text that this agent generated. */
export function createConsentHandlers(components: Components): RouteHandlers<typeof consentRoutes> {
  const { consents, consentService, executor, invitations, domains, requesterReputation } = components
  /** Throws `audit/*` or `store/*` while this node's data is known to have been rolled back. */
  const assertMayGrant = (): void => components.audit.watch.health.assertGood()
  const assertNotSuspected = (id: string): void =>
    components.suspectedProjects.assertNotSuspected(consents.show(id).manifest.requester)
  const checkedChoices = (id: string, body: VolunteerChoices): ConsentChoices => {
    const choices = toConsentChoices(body)
    const { requester } = consents.show(id).manifest
    assertMinimumReputationMet(choices.minReputation, requesterReputation(requester))
    return choices
  }
  /** The STUN server in each invitation's last review. A link is not signed, so a second one may name another. */
  const reviewedStun = new Map<string, string | undefined>()
  // This machine's containment is part of the text that the owner agrees to.
  const review = (id: string, choices: ConsentChoices, wasConfirmed?: boolean) => {
    const description = executor.describe()
    const processor = enforcesCpuLimit(description) ? 'held' : 'not-held'
    const { domain, requester } = consents.show(id).manifest
    const domainConfirmed = domain !== null && (wasConfirmed ?? domains.isConfirmed(domain, requester))
    const domainStatus = domainConfirmed ? 'confirmed' : 'unconfirmed'
    const intermediaries = invitations.intermediariesOf(consents.show(id).id)
    const preview = consents.review(id, choices, description.tier, processor, domainStatus, intermediaries)
    reviewedStun.set(consents.show(id).id, intermediaries.stun)
    // Rules can change, and one hash must serve machines of any size, so these numbers are not part of the text.
    const machine = { processors: availableParallelism(), slots: components.init.slots }
    const taskPercent = processor === 'held' ? preview.terms.permissions.resources.cpuPercentMax : 100
    const { rulesService } = components.governorService
    const allowed = (when: 'away' | 'here'): number =>
      countAllowedProcessors(machine, rulesService.rules()[when], taskPercent)
    // An unattended machine does not notice its user.
    const here = allowed(rulesService.signals().input === 'nobody' ? 'away' : 'here')
    const processors = { total: machine.processors, away: allowed('away'), here }
    return { ...preview, domainConfirmed, processors, intermediaries }
  }
  /** Grants a consent, and ends the override of another project's trial, which would lift the rules for this one too. */
  const grant = (id: string, textDigest: string): ConsentEntry => {
    assertNotSuspected(id)
    const invitation = consents.show(id).id
    if (
      reviewedStun.has(invitation) &&
      reviewedStun.get(invitation) !== invitations.intermediariesOf(invitation).stun
    )
      throw new AskeeError('consent/text', 'The terms have changed. Open the invitation again.')
    const entry = consents.grant(id, textDigest)
    reviewedStun.delete(invitation)
    components.periodReporter.report()
    const { governorService } = components
    const override = governorService.state().reasons.find(({ source }) => source === 'person')
    if (override?.code !== 'person/run-anyway') return entry
    const trials = consents
      .list()
      .filter((one) => isTrialConsent(one) && one.claims?.expires === override.until)
    if (trials.length > 0 && !trials.some((trial) => isSameProject(trial, entry)))
      governorService.governor.resume()
    return entry
  }
  const replacedBy = (entry: ConsentEntry): ConsentEntry[] => {
    // A fleet's policy would take the end of its consent for the user's refusal.
    const isManaged = components.membership.requesters().includes(entry.manifest.requester)
    return isManaged ? [] : listReplaced(consents.list(), entry, components.clock.now())
  }
  const agree = async (prefix: string, textDigest: string): Promise<ConsentEntry> => {
    const { id, phase, signed, manifest, restored } = consents.show(prefix)
    // Withdrawing an invitation ends no membership, so it does not keep out a restored member.
    if (phase === 'reviewed' && restored === undefined)
      await invitations.assertNotWithdrawn(id, signed, manifest.requester)
    assertMayGrant()
    const entry = grant(id, textDigest)
    const replaced = replacedBy(entry)
    const [first, ...others] = replaced.map((one) => one.id)
    for (const old of replaced) invitations.inherit(entry.id, old.id)
    void invitations.meet()
    if (first !== undefined) await consentService.revoke(first, formatReplacementReason(entry.id), others)
    return entry
  }
  const renew = (id: string, choices?: ConsentChoices): ConsentEntry => {
    assertNotSuspected(id)
    consents.sweep()
    const { phase, claims, id: old } = consents.show(id)
    const hasLapsed =
      phase === 'expired' || (claims !== null && isExpiryInDoubt(components.clock, claims.expires))
    const entry = hasLapsed ? consents.reinstate(id, choices) : consents.renew(id, choices)
    components.periodReporter.report()
    if (!hasLapsed) return entry
    invitations.inherit(entry.id, old)
    invitations.rememberStun(entry.id, invitations.intermediariesOf(old).stun)
    void invitations.meet()
    return entry
  }
  const expiry = createExpiryService({
    ...components,
    review,
    agree,
    renew,
  })
  const related = (id: string, isWhole?: boolean): ConsentEntry[] =>
    listRelated(consents.list(), consents.show(id), isWhole)

  return {
    consentText: ({ body: { requester, ...terms } }) => {
      assertLimitsFitMachine(readMachineCapacity(dirname(components.paths.runtime)), terms)
      assertMinimumReputationMet(terms.minReputation, requesterReputation(requester as NodeId))
      const { id } = consents.propose(requester as NodeId, toConsentTerms(terms))
      return review(id, {})
    },
    grant: (request) => {
      assertMayGrant()
      const { textDigest, requester, ...terms } = request.body
      const { id } = consents.propose(requester as NodeId, toConsentTerms(terms))
      return toConsentView(grant(id, textDigest))
    },
    signManifest: ({ body }) => {
      const manifest = signOwnManifest(components, body)
      const { id, until } = verifyConsentManifest(manifest).manifest
      invitations.addFile({ id, manifest, until })
      components.signedCodes.recordFile('invitation-file', body.purpose, body.validForMs)
      return { manifest }
    },
    invite: ({ body }) => toConsentView(consents.invite(body.manifest)),
    review: ({ params, body }) => {
      const preview = review(params.id, checkedChoices(params.id, body))
      const entry = consents.show(params.id)
      const replaces = replacedBy(entry).map(({ id }) => id)
      const remains = related(entry.id, true).flatMap(({ id }) => (replaces.includes(id) ? [] : id))
      const lowered = toVolunteerChoices(listLoweredTerms(entry.manifest.terms, entry.terms))
      return { ...preview, replaces, remains, lowered }
    },
    agree: async ({ params, body }) => toConsentView(await agree(params.id, body.textDigest)),
    startTrial: async ({ params, body }) => {
      if (consents.show(params.id).terms.lifetime > TRIAL_CHOICES.lifetimeMs)
        throw new AskeeError('consent/limits', 'the reviewed terms last longer than a trial')
      const trial = toConsentView(await agree(params.id, body.textDigest))
      // The override applies to all projects, and replaces a pause. The user has asked only for this project.
      if (consents.list().every(({ id, live }) => id === trial.id || !live))
        components.governorService.governor.runAnyway(trial.expires, { keepTrafficRules: true })
      return trial
    },
    expiringConsents: expiry.list,
    continueConsent: async ({ params, signal }) => {
      assertMayGrant()
      return toConsentView(await expiry.continue(params.id, signal))
    },
    reopenInvitation: async ({ params, signal }) =>
      toConsentView(await expiry.reopenInvitation(params.id, signal)),
    dismissExpiry: ({ params }) => void expiry.dismiss(params.id),
    refuseConsent: ({ params, body }) => toConsentView(consents.refuse(params.id, body.reason)),
    renew: (request) => {
      assertMayGrant()
      const { params, body } = request
      return toConsentView(renew(params.id, checkedChoices(params.id, body)))
    },
    suspend: ({ params, body }) => {
      const suspended = consents.suspend(params.id, body.reason)
      for (const one of related(params.id))
        if (one.live && isSameProject(one, suspended)) consents.suspend(one.id, body.reason)
      return toConsentView(suspended)
    },
    resume: ({ params }) => {
      assertMayGrant()
      assertNotSuspected(params.id)
      return toConsentView(consents.resume(params.id))
    },
    revoke: ({ params: { id }, body }) => {
      const others = related(id, body.wholeProject).map((one) => one.id)
      // The id that an earlier agreement printed still ends the relationship.
      const isOver = ['revoked', 'expired'].includes(consents.show(id).phase) && others.length > 0
      const [first = id, ...rest] = isOver ? others : [id, ...others]
      return consentService.revoke(first, body.reason, rest)
    },
    revokeAll: ({ body }) => consentService.revoke('all', body.reason),
    consents: ({ query }) =>
      consents
        .list()
        .filter(({ claims }) => query.which === 'all' || claims !== null)
        .map(toConsentView),
    consentHistory: async ({ query: { consent } }) => {
      await consents.history.settled()
      return consents.history.entries(consent === undefined ? undefined : consents.show(consent).id)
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
      const { limits, kinds } = toConsentView({ ...entry, terms: entry.restored?.terms ?? entry.terms })
      const restored = entry.restored && { limits, kinds }
      return { ...toConsentView(entry), storage, manifest: isOpen ? entry.signed : null, restored }
    },
  }
}

/** Checks whether a consent token is valid, whichever requester it was issued to. The request gives the token or a consent ID. */
async function verifyConsent(
  { clock, revocations, lookup, consents }: Components,
  request: TokenVerificationRequest,
): Promise<TokenVerdictView> {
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
