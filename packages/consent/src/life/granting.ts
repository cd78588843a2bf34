import { type Clock, type NodeId, type Random, toHex } from '@askee/core'
import type { Identity } from '@askee/keys'
import { refuse } from '../errors.ts'
import { type ConsentChoices, chosenTerms, differences, meet } from '../meet.ts'
import type { ConsentTerms } from '../terms.ts'
import { grantConsent, renewConsent } from '../token/grant.ts'
import { type Consent, type Consents, entryOf, tokensOf } from './consents.ts'
import { previousText } from './earlier-text.ts'
import type { Enactment } from './enactment.ts'
import { isOpen, UNKNOWN } from './machine.ts'
import { signConsentManifest, verifyConsentManifest } from './manifest.ts'
import type { OwnEpoch } from './own-epoch.ts'
import type { ConsentEntry, ConsentReview } from './registry.ts'
import type { StatusKeeper } from './status-keeper.ts'
import { consentText, type DomainStanding, type ProcessorHold, textDigest, untoldDigest } from './text.ts'

/** Open invitations kept; beyond them the oldest that nobody answered is refused. */
const MAX_OPEN = 64
/** How long what the owner wrote down stands. */
const PROPOSAL_LIFETIME_MS = 24 * 3_600_000

export interface GrantingParts {
  readonly clock: Clock
  readonly random: Random
  readonly volunteer: Identity
  /** This node. */
  readonly subject: NodeId
  readonly statusUri: string
  readonly consents: Consents
  readonly status: StatusKeeper
  readonly epoch: OwnEpoch
  readonly enactment: Enactment
}

/** Signed documents hold whole seconds, and terms are compared with those of a signed document. */
function inWholeSeconds(terms: ConsentTerms): ConsentTerms {
  return { ...terms, lifetime: Math.floor(terms.lifetime / 1000) * 1000 }
}

/** From the question to the answer: invitations, what is shown of them, grants and renewals. */
export class Granting {
  readonly #parts: GrantingParts
  /** The text of each consent's last review, for recognizing the digest of the previous wording. */
  readonly #shownTexts = new WeakMap<Consent, string>()

  constructor(parts: GrantingParts) {
    this.#parts = parts
  }

  invite(text: string): ConsentEntry {
    const { manifest, digest } = verifyConsentManifest(text)
    const { volunteer, clock, enactment } = this.#parts
    if (manifest.author !== manifest.requester && manifest.author !== volunteer.id) {
      throw refuse('consent/issuer', `the terms are signed by ${manifest.author}, who is not the requester`)
    }
    const known = this.#openInvitation(digest)
    if (known !== undefined) return entryOf(known, clock.now())
    this.#assertNotRefused(digest)
    this.#makeRoom()
    const { until, terms } = manifest
    const consent: Consent = {
      id: this.#id(),
      text,
      manifest,
      digest,
      state: UNKNOWN,
      statusIndex: null,
      changed: clock.now(),
      held: null,
    }
    return enactment.act(consent, {
      type: 'Invite',
      now: clock.now(),
      asked: { manifest: digest, terms, until },
    })
  }

  propose(requester: NodeId, proposed: ConsentTerms): ConsentEntry {
    const terms = inWholeSeconds(proposed)
    const { consents, volunteer, clock } = this.#parts
    const own = consents
      .all()
      .find(
        ({ state, manifest }) =>
          (state.phase === 'invited' || state.phase === 'reviewed') &&
          manifest.author === volunteer.id &&
          manifest.requester === requester &&
          differences(manifest.terms, terms).length === 0 &&
          clock.now() < manifest.until,
      )
    if (own !== undefined) return entryOf(own, clock.now())
    const draft = { id: this.#id(), now: clock.now(), validFor: PROPOSAL_LIFETIME_MS, requester, terms }
    return this.invite(signConsentManifest(volunteer, draft))
  }

  review(
    id: string,
    choices: ConsentChoices,
    containment: 'contained' | 'process',
    processor: ProcessorHold,
    domain: DomainStanding,
  ): ConsentReview {
    const { consents, clock, enactment } = this.#parts
    const consent = consents.find(id)
    const terms = meet(consent.manifest.terms, choices)
    const text = consentText(consent.manifest, terms, containment, processor, domain)
    const shown = { terms, textDigest: textDigest(text), untold: untoldDigest(text) }
    enactment.act(consent, { type: 'Review', now: clock.now(), shown })
    this.#shownTexts.set(consent, text)
    const live = consents
      .all()
      .find(
        ({ state, manifest }) =>
          manifest.requester === consent.manifest.requester && isOpen(state, clock.now()),
      )
    return {
      id: consent.id,
      text,
      textDigest: shown.textDigest,
      terms,
      differences: live === undefined ? null : differences(entryOf(live, clock.now()).terms, terms),
    }
  }

  grant(id: string, accepted: string): ConsentEntry {
    const { consents, clock, volunteer, subject, status, statusUri, epoch, enactment } = this.#parts
    const consent = consents.find(id)
    const text = this.#shownTexts.get(consent)
    const shown =
      text !== undefined && accepted === textDigest(previousText(text)) ? textDigest(text) : accepted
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
    enactment.assertPossible(consent, action)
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
    return enactment.act(consent, { ...action, expires: signed.claims.expires }, { signed })
  }

  refuse(id: string, reason: string): ConsentEntry {
    const { consents, clock, enactment } = this.#parts
    return enactment.act(consents.find(id), { type: 'Refuse', now: clock.now() }, { content: { reason } })
  }

  renew(id: string, choices: ConsentChoices): ConsentEntry {
    const { consents, clock, volunteer, enactment } = this.#parts
    const consent = consents.find(id)
    const now = clock.now()
    const { state, held } = consent
    const before = 'given' in state ? state.given : null
    const asked = before === null ? consent.manifest.terms : before.terms
    // As it was wished: more than was granted is refused, and not cut to what was, which would spend a renewal.
    const terms = inWholeSeconds(chosenTerms({ ...asked, maxRenewals: asked.maxRenewals - 1 }, choices))
    const token = this.#id()
    const action = { type: 'Renew', now, terms, token, expires: now + terms.lifetime } as const
    enactment.assertPossible(consent, action)
    if (held === null) throw refuse('consent/unknown', 'the token of this consent is damaged: grant it again')
    const signed = renewConsent(volunteer, held.claims, tokensOf(state), { id: token, now, terms })
    return enactment.act(consent, { ...action, expires: signed.claims.expires }, { signed })
  }

  #openInvitation(digest: string): Consent | undefined {
    return this.#parts.consents
      .all()
      .find(
        (consent) =>
          consent.digest === digest &&
          (consent.state.phase === 'invited' || consent.state.phase === 'reviewed'),
      )
  }

  /** A no stands: the same document cannot be brought again until somebody says yes. */
  #assertNotRefused(digest: string): void {
    for (const { id, state, digest: own } of this.#parts.consents.all()) {
      if (own !== digest || state.phase !== 'refused' || state.crowded === true) continue
      throw refuse(
        'consent/refused',
        `you refused this very manifest on ${new Date(state.at).toISOString()} (consent ${id}), for good. If you have changed your mind, ask the requester to sign a new one.`,
        { consent: id },
      )
    }
  }

  #makeRoom(): void {
    const { consents, clock, enactment } = this.#parts
    const open = consents
      .all()
      .filter(({ state }) => state.phase === 'invited' || state.phase === 'reviewed')
      .sort((a, b) => a.changed - b.changed)
    for (const consent of open.slice(0, Math.max(0, open.length - MAX_OPEN + 1))) {
      const content = { reason: 'too many open invitations' }
      enactment.act(consent, { type: 'Refuse', now: clock.now(), crowded: true }, { content })
    }
  }

  #id(): string {
    return toHex(this.#parts.random.bytes(16))
  }
}
