import { type Clock, type NodeId, type Random, toHex } from '@askee/core'
import type { Identity } from '@askee/keys'
import { consentError } from '../errors.ts'
import { applyChoicesToTerms, type ConsentChoices, diffTerms, intersectTerms } from '../intersect.ts'
import type { ConsentTerms } from '../terms.ts'
import { grantConsent, renewConsent } from '../token/grant.ts'
import { type Consent, type ConsentIndex, getTokenIds, toConsentEntry } from './consents.ts'
import { toPreviousConsentText } from './earlier-text.ts'
import type { EffectRunner } from './effect-runner.ts'
import { allowsWork, INITIAL_CONSENT_STATE } from './machine.ts'
import { signConsentManifest, verifyConsentManifest } from './manifest.ts'
import type { RevocationEpoch } from './own-epoch.ts'
import type { ConsentEntry, ConsentReview } from './registry.ts'
import type { StatusSigner } from './status-signer.ts'
import {
  type CpuLimitEnforcement,
  type DomainConfirmation,
  digestOfConsentText,
  digestWithoutReliabilityReports,
  renderConsentText,
} from './text.ts'

/** Maximum number of unanswered invitations. Beyond it the oldest is evicted. */
const MAX_OPEN = 64
/** When the owner writes the terms of a consent themselves, the resulting invitation expires after this time. */
const PROPOSAL_LIFETIME_MS = 24 * 3_600_000

export interface ConsentGranterComponents {
  readonly clock: Clock
  readonly random: Random
  readonly volunteer: Identity
  /** This node's id. */
  readonly subject: NodeId
  readonly statusUri: string
  readonly consents: ConsentIndex
  readonly status: StatusSigner
  readonly epoch: RevocationEpoch
  readonly runner: EffectRunner
}

/** Rounds the lifetime down to whole seconds, so that terms can be compared with those of a signed document. */
function inWholeSeconds(terms: ConsentTerms): ConsentTerms {
  return { ...terms, lifetime: Math.floor(terms.lifetime / 1000) * 1000 }
}

/** Opens invitations, and reviews, grants and renews consents. */
export class ConsentGranter {
  readonly #components: ConsentGranterComponents
  /**
   * The consent text that the user was last shown for each invitation. It is needed to recognize the hash of an older wording
   * of that text.
   */
  readonly #shownTexts = new WeakMap<Consent, string>()

  constructor(components: ConsentGranterComponents) {
    this.#components = components
  }

  invite(text: string): ConsentEntry {
    const { manifest, digest } = verifyConsentManifest(text)
    const { volunteer, clock, runner } = this.#components
    if (manifest.author !== manifest.requester && manifest.author !== volunteer.id) {
      throw consentError(
        'consent/issuer',
        `the terms are signed by ${manifest.author}, who is not the requester`,
      )
    }
    const known = this.#openInvitation(digest)
    if (known !== undefined) return toConsentEntry(known, clock.now())
    this.#assertNotRefused(digest)
    this.#evictOldest()
    const { until, terms } = manifest
    const consent: Consent = {
      id: this.#id(),
      text,
      manifest,
      digest,
      state: INITIAL_CONSENT_STATE,
      statusIndex: null,
      changed: clock.now(),
      held: null,
    }
    return runner.act(consent, {
      type: 'Invite',
      now: clock.now(),
      asked: { manifest: digest, terms, until },
    })
  }

  propose(requester: NodeId, proposed: ConsentTerms): ConsentEntry {
    const terms = inWholeSeconds(proposed)
    const { consents, volunteer, clock } = this.#components
    const own = consents
      .all()
      .find(
        ({ state, manifest }) =>
          (state.phase === 'invited' || state.phase === 'reviewed') &&
          manifest.author === volunteer.id &&
          manifest.requester === requester &&
          diffTerms(manifest.terms, terms).length === 0 &&
          clock.now() < manifest.until,
      )
    if (own !== undefined) return toConsentEntry(own, clock.now())
    const draft = { id: this.#id(), now: clock.now(), validFor: PROPOSAL_LIFETIME_MS, requester, terms }
    return this.invite(signConsentManifest(volunteer, draft))
  }

  review(
    id: string,
    choices: ConsentChoices,
    containment: 'contained' | 'process',
    processor: CpuLimitEnforcement,
    domain: DomainConfirmation,
  ): ConsentReview {
    const { consents, clock, runner } = this.#components
    const consent = consents.find(id)
    const terms = intersectTerms(consent.manifest.terms, choices)
    const text = renderConsentText(consent.manifest, terms, containment, processor, domain)
    const shown = {
      terms,
      textDigest: digestOfConsentText(text),
      untold: digestWithoutReliabilityReports(text),
    }
    runner.act(consent, { type: 'Review', now: clock.now(), shown })
    this.#shownTexts.set(consent, text)
    const live = consents
      .all()
      .find(
        ({ state, manifest }) =>
          manifest.requester === consent.manifest.requester && allowsWork(state, clock.now()),
      )
    return {
      id: consent.id,
      text,
      textDigest: shown.textDigest,
      terms,
      differences: live === undefined ? null : diffTerms(toConsentEntry(live, clock.now()).terms, terms),
    }
  }

  grant(id: string, accepted: string): ConsentEntry {
    const { consents, clock, volunteer, subject, status, statusUri, epoch, runner } = this.#components
    const consent = consents.find(id)
    const text = this.#shownTexts.get(consent)
    const shown =
      text !== undefined && accepted === digestOfConsentText(toPreviousConsentText(text))
        ? digestOfConsentText(text)
        : accepted
    const now = clock.now()
    const { state } = consent
    const terms = state.phase === 'reviewed' ? state.shown.terms : consent.manifest.terms
    const action = {
      type: 'Grant',
      now,
      textDigest: shown,
      token: consent.id,
      expires: now + terms.lifetime,
    } as const
    runner.assertPossible(consent, action)
    const index = status.freeIndex(consents.all())
    const signed = grantConsent(volunteer, {
      id: consent.id,
      now,
      subject,
      audience: consent.manifest.requester,
      terms,
      textDigest: shown,
      manifest: consent.digest,
      epoch: epoch.current,
      status: { list: statusUri, index },
    })
    consent.statusIndex = index
    epoch.keepCertificate()
    return runner.act(consent, { ...action, expires: signed.claims.expires }, { signed })
  }

  refuse(id: string, reason: string): ConsentEntry {
    const { consents, clock, runner } = this.#components
    return runner.act(consents.find(id), { type: 'Refuse', now: clock.now() }, { content: { reason } })
  }

  renew(id: string, choices: ConsentChoices): ConsentEntry {
    const { consents, clock, volunteer, runner } = this.#components
    const consent = consents.find(id)
    const now = clock.now()
    const { state, held } = consent
    const before = 'given' in state ? state.given : null
    const asked = before === null ? consent.manifest.terms : before.terms
    // Reject wider terms instead of capping them, which would use up a renewal.
    const terms = inWholeSeconds(
      applyChoicesToTerms({ ...asked, maxRenewals: asked.maxRenewals - 1 }, choices),
    )
    const token = this.#id()
    const action = { type: 'Renew', now, terms, token, expires: now + terms.lifetime } as const
    runner.assertPossible(consent, action)
    if (held === null)
      throw consentError('consent/unknown', 'the token of this consent is damaged: grant it again')
    const signed = renewConsent(volunteer, held.claims, getTokenIds(state), { id: token, now, terms })
    return runner.act(consent, { ...action, expires: signed.claims.expires }, { signed })
  }

  #openInvitation(digest: string): Consent | undefined {
    return this.#components.consents
      .all()
      .find(
        (consent) =>
          consent.digest === digest &&
          (consent.state.phase === 'invited' || consent.state.phase === 'reviewed'),
      )
  }

  /** Throws if the user has refused this manifest, so that a requester cannot wear the user down by sending it again. */
  #assertNotRefused(digest: string): void {
    for (const { id, state, digest: own } of this.#components.consents.all()) {
      if (own !== digest || state.phase !== 'refused' || state.crowded === true) continue
      throw consentError(
        'consent/refused',
        `you refused this very manifest on ${new Date(state.at).toISOString()} (consent ${id}), for good. If you have changed your mind, ask the requester to sign a new one.`,
        { consent: id },
      )
    }
  }

  #evictOldest(): void {
    const { consents, clock, runner } = this.#components
    const open = consents
      .all()
      .filter(({ state }) => state.phase === 'invited' || state.phase === 'reviewed')
      .sort((a, b) => a.changed - b.changed)
    for (const consent of open.slice(0, Math.max(0, open.length - MAX_OPEN + 1))) {
      const content = { reason: 'too many open invitations' }
      runner.act(consent, { type: 'Refuse', now: clock.now(), crowded: true }, { content })
    }
  }

  #id(): string {
    return toHex(this.#components.random.bytes(16))
  }
}
