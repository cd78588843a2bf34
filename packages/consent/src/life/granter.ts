import { isExpiryInDoubt, toHex } from '@askee/core'
import { consentError } from '../errors.ts'
import {
  applyChoicesToTerms,
  assertTermsWithin,
  diffTerms,
  intersectTerms,
  listLoweredTerms,
} from '../intersect.ts'
import type { ConsentChoices, ConsentTerms } from '../terms.ts'
import { grantConsent, renewConsent } from '../token/grant.ts'
import { type Consent, getGrantedTerms, getTokenIds, toConsentEntry } from './consents.ts'
import type { EffectRunner, RegistryContext } from './effect-runner.ts'
import {
  type Decision,
  findLastChoice,
  type LastChoice,
  mergeChoices,
  selectApplicable,
} from './last-choice.ts'
import { listClauses } from './lines.ts'
import { INITIAL_CONSENT_STATE, isGrantedOrSuspended, transitionConsent } from './machine.ts'
import { signConsentManifest, verifyConsentManifest } from './manifest.ts'
import type { StoredChoices } from './records.ts'
import type { ConsentEntry, ConsentRegistry } from './registry.ts'
import type { ConsentAction } from './state.ts'
import { digestOfConsentText, renderConsentText } from './text.ts'

/** Maximum number of unanswered invitations. Beyond it the oldest is evicted. */
const MAX_OPEN = 64
/** How long the owner has to grant an invitation that they created themselves with `propose`. */
const PROPOSAL_LIFETIME_MS = 24 * 3_600_000
/** When the invitation that `reinstate` opens expires, if a failed write prevents its grant. */
const REINSTATEMENT_TIMEOUT_MS = 60_000
/** How long the user has to answer an invitation that `reoffer` opens. */
const REOFFER_LIFETIME_MS = 30 * 24 * 3_600_000

type Granter = Pick<
  ConsentRegistry,
  'invite' | 'reoffer' | 'propose' | 'review' | 'grant' | 'refuse' | 'renew' | 'reinstate'
>

/** Creates the part of the registry that opens invitations, and reviews, grants and renews consents. */
export function createGranter(context: RegistryContext, { act }: EffectRunner): Granter {
  const { clock, random, volunteer, subject, statusUri, consents, records, history, status, epoch } = context
  const newId = (): string => toHex(random.bytes(16))
  const openInvitations = (): Consent[] =>
    consents.all().filter(({ state }) => state.phase === 'invited' || state.phase === 'reviewed')

  /** Throws an AskeeError, and records the attempt in the history, if the state machine would reject the action. */
  function assertPossible({ id, state }: Consent, action: ConsentAction): void {
    const rejected = transitionConsent(state, action).effects.find((effect) => effect.type === 'reject')
    if (rejected === undefined) return
    history.write(action.type === 'Renew' ? 'renewed' : 'granted', id, 'refused', { code: rejected.code })
    throw consentError(rejected.code, rejected.text)
  }

  const lastChoice = ({ manifest }: Consent): LastChoice =>
    findLastChoice(consents.ofRequester(manifest.requester), manifest)

  function decide({ manifest }: Pick<Consent, 'manifest'>, choices: ConsentChoices): Decision {
    const earlier = consents.ofRequester(manifest.requester).map(({ decision }) => decision?.at ?? 0)
    return { choices, at: Math.max(clock.now(), Math.max(...earlier) + 1) }
  }

  /** Changes a consent's choices for the write in `save`, and takes that back if it fails. */
  function saveWith<T>(consent: Consent, change: StoredChoices, save: () => T): T {
    const { decision, pending } = consent
    Object.assign(consent, change)
    try {
      return save()
    } catch (error) {
      Object.assign(consent, { decision, pending })
      throw error
    }
  }

  /** The terms of a renewal, which uses up one of `maxRenewals`, and the choices to remember. */
  function planRenewal(consent: Consent, before: ConsentTerms, picked: ConsentChoices) {
    const { choices } = lastChoice(consent)
    const limit = { ...before, maxRenewals: before.maxRenewals - 1 }
    // The project may have asked for other kinds of work since, so only a selection among these applies.
    const start = intersectTerms(limit, selectApplicable(choices, limit))
    // Wider terms are rejected later instead of being capped, which would use up a renewal.
    const terms = inWholeSeconds(applyChoicesToTerms(start, picked))
    return { limit, terms, choices: { ...choices, ...picked } }
  }

  function evictOldest(): void {
    const open = openInvitations().sort((a, b) => a.changed - b.changed)
    for (const consent of open.slice(0, Math.max(0, open.length - MAX_OPEN + 1))) {
      act(consent, { type: 'Refuse', now: clock.now() }, { reason: 'too many open invitations' })
    }
  }

  function invite(text: string, restored?: ConsentChoices): ConsentEntry {
    const { manifest, digest } = verifyConsentManifest(text)
    const { author, requester, until, terms } = manifest
    if (author !== requester && author !== volunteer.id) {
      throw consentError('consent/issuer', `the terms are signed by ${author}, who is not the requester`)
    }
    const decision = restored && decide({ manifest }, selectApplicable(restored, terms))
    const known = openInvitations().find((consent) => consent.digest === digest)
    if (known !== undefined) {
      if (decision) saveWith(known, { decision }, () => records.atomically(() => records.saveConsent(known)))
      return toConsentEntry(known, clock.now())
    }
    evictOldest()
    const initial = { state: INITIAL_CONSENT_STATE, statusIndex: null, newest: null }
    const consent = { ...initial, id: newId(), text, manifest, digest, changed: clock.now(), decision }
    const deadline = restored
      ? { until: clock.now() + REOFFER_LIFETIME_MS, isRestored: true as const }
      : { until }
    return act(consent, { type: 'Invite', now: clock.now(), asked: { manifest: digest, terms, ...deadline } })
  }

  function grant(consent: Consent, textDigest: string): ConsentEntry {
    const now = clock.now()
    const { state, manifest, id: token } = consent
    const terms = state.phase === 'reviewed' ? state.shown.terms : manifest.terms
    const action = { type: 'Grant', now, textDigest, token, expires: now + terms.lifetime } as const
    assertPossible(consent, action)
    const index = status.freeIndex()
    const signed = grantConsent(volunteer, {
      id: token,
      now,
      subject,
      audience: manifest.requester,
      terms,
      textDigest,
      manifest: consent.digest,
      epoch: epoch.current(),
      status: { list: statusUri, index },
    })
    consent.statusIndex = index
    epoch.presignCertificate()
    const decision = decide(consent, consent.pending ?? listLoweredTerms(manifest.terms, terms))
    return saveWith(consent, { decision, pending: undefined }, () =>
      act(consent, { ...action, expires: signed.claims.expires }, {}, signed),
    )
  }

  return {
    invite: (text) => invite(text),

    reoffer(text, choices) {
      const { author, requester, terms } = verifyConsentManifest(text).manifest
      if (author === requester) return invite(text, choices)
      // The user wrote these terms, and signed them with the lost computer's key.
      const draft = { id: newId(), now: clock.now(), validFor: REOFFER_LIFETIME_MS, requester, terms }
      return invite(signConsentManifest(volunteer, draft), choices)
    },

    propose(requester, proposed) {
      const terms = inWholeSeconds(proposed)
      const known = openInvitations().find(
        ({ manifest }) =>
          manifest.author === volunteer.id &&
          manifest.requester === requester &&
          diffTerms(manifest.terms, terms).length === 0 &&
          clock.now() < manifest.until,
      )
      if (known !== undefined) return toConsentEntry(known, clock.now())
      const draft = { id: newId(), now: clock.now(), validFor: PROPOSAL_LIFETIME_MS, requester, terms }
      return invite(signConsentManifest(volunteer, draft))
    },

    review(id, choices, containment, processor = 'not-held', domain = 'unconfirmed', intermediaries = {}) {
      const consent = consents.find(id)
      const { manifest } = consent
      const last = lastChoice(consent)
      const asked = 'asked' in consent.state ? consent.state.asked.terms : manifest.terms
      const terms = intersectTerms(asked, { ...last.choices, ...choices })
      const text = renderConsentText(manifest, terms, containment, processor, domain, intermediaries)
      const textDigest = digestOfConsentText(text)
      const clauses = listClauses({ manifest, terms, containment, processor, domain, intermediaries })
      const pending = mergeChoices(manifest.terms, last.choices, choices, consent.pending)
      saveWith(consent, { pending }, () =>
        act(consent, { type: 'Review', now: clock.now(), shown: { terms, textDigest, clauses } }),
      )
      const differences = last.terms && diffTerms(last.terms, terms)
      return { id: consent.id, text, textDigest, terms, differences }
    },

    grant: (id, textDigest) => grant(consents.find(id), textDigest),

    reinstate(id, picked = {}) {
      // After a long absence the clock is in doubt, but the user's request confirms the expiry.
      const lapsed = consents.find(id)
      if (
        lapsed.newest !== null &&
        isExpiryInDoubt(clock, lapsed.newest.claims.expires) &&
        isGrantedOrSuspended(lapsed.state)
      )
        act(lapsed, { type: 'Expire', now: clock.now() })
      const { state, text, manifest, digest, newest, changed, id: continues } = consents.find(id)
      const now = clock.now()
      const given = state.phase === 'expired' ? state.given : null
      if (given === null || newest === null)
        throw consentError(
          'consent/phase',
          `only an expired consent can be continued: this one is ${state.phase}`,
        )
      const isLater = (one: Consent): boolean =>
        (one.state.phase === 'revoked' && one.changed > changed) ||
        ((one.newest?.claims.notBefore ?? 0) > newest.claims.notBefore &&
          one.manifest.terms.purposes.some((purpose) => given.terms.purposes.includes(purpose)))
      const later = consents.ofRequester(manifest.requester).find(isLater)
      if (later !== undefined)
        throw consentError(
          'consent/phase',
          `you have decided about this project since, in consent ${later.id}`,
        )
      if (given.terms.maxRenewals < 1)
        throw consentError('consent/renewals', 'it was renewed as often as was agreed: a new grant is needed')
      const { limit, terms, choices } = planRenewal(lapsed, given.terms, picked)
      assertTermsWithin(terms, limit)
      const { manifest: _, tokens: __, expires: ___, ...shown } = given
      const initial = { state: INITIAL_CONSENT_STATE, statusIndex: null, newest: null }
      const consent: Consent = {
        ...initial,
        id: newId(),
        text,
        manifest,
        digest,
        changed: now,
        pending: choices,
      }
      const asked = { manifest: digest, terms, until: now + REINSTATEMENT_TIMEOUT_MS }
      act(consent, { type: 'Invite', now, asked }, { continues })
      act(consent, { type: 'Review', now, shown: { ...shown, terms } }, { continues })
      return grant(consent, given.textDigest)
    },

    refuse: (id, reason) => act(consents.find(id), { type: 'Refuse', now: clock.now() }, { reason }),

    renew(id, picked = {}) {
      const consent = consents.find(id)
      const now = clock.now()
      const { state, newest, manifest } = consent
      const before = getGrantedTerms(state)?.terms ?? manifest.terms
      const { terms, choices } = planRenewal(consent, before, picked)
      const token = newId()
      const action = { type: 'Renew', now, terms, token, expires: now + terms.lifetime } as const
      assertPossible(consent, action)
      if (newest === null)
        throw consentError('consent/unknown', 'the token of this consent is damaged: grant it again')
      const signed = renewConsent(volunteer, newest.claims, getTokenIds(state), { id: token, now, terms })
      return saveWith(consent, { decision: decide(consent, choices) }, () =>
        act(consent, { ...action, expires: signed.claims.expires }, {}, signed),
      )
    },
  }
}

/** Rounds the lifetime down to whole seconds, so that terms can be compared with those of a signed document. */
function inWholeSeconds(terms: ConsentTerms): ConsentTerms {
  return { ...terms, lifetime: Math.floor(terms.lifetime / 1000) * 1000 }
}
