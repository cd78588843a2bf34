import type { Clock } from '@askee/core'
import { consentError } from '../errors.ts'
import type { ConsentGate, ConsentLimits, CoveringConsent, WorkRequest } from '../gate.ts'
import type { ConsentPermissions } from '../terms.ts'
import { assertConsentCoversWork } from '../token/scope.ts'
import { checkValidityPeriod } from '../token/verify.ts'
import { type Consent, type ConsentIndex, getTokenIds } from './consents.ts'
import { allowsReliabilityReports, getWorkRefusalCode } from './machine.ts'

const GIGABYTE = 1e9
const MEGABIT = 1e6

/** Implements `ConsentGate` with the consents that this machine's owner granted. */
export class LocalConsentGate implements ConsentGate {
  readonly #consents: ConsentIndex
  readonly #clock: Clock

  constructor(consents: ConsentIndex, clock: Clock) {
    this.#consents = consents
    this.#clock = clock
  }

  covering(question: WorkRequest): CoveringConsent | undefined {
    for (const consent of this.#consents.all()) {
      const { held } = consent
      if (held === null || held.claims.audience !== question.requester) continue
      try {
        this.#check(consent, question)
        return {
          claims: held.claims,
          token: held.token,
          conduct: allowsReliabilityReports(consent.state) ? 'told' : 'kept',
        }
      } catch {
        // Another consent may cover the work.
      }
    }
    return undefined
  }

  check(consentId: string, question: WorkRequest): ConsentPermissions {
    const consent = this.#consents.ofToken(consentId)
    if (consent === undefined) throw consentError('consent/unknown', `no consent ${consentId} is held here`)
    return this.#check(consent, question)
  }

  hasEnded(consentId: string): boolean {
    const phase = this.#consents.ofToken(consentId)?.state.phase
    return phase === 'revoked' || phase === 'expired'
  }

  limitsOf(consentId: string): ConsentLimits | undefined {
    const consent = this.#consents.ofToken(consentId)
    if (consent === undefined) return undefined
    // A consent with a damaged token allows nothing.
    const resources = consent.held?.claims.permissions.resources
    return {
      consent: consent.id,
      requester: consent.manifest.requester,
      tokens: getTokenIds(consent.state),
      storageBytes: (resources?.storageGbMax ?? 0) * GIGABYTE,
      bytesPerSecond: ((resources?.bandwidthMbpsMax ?? 0) * MEGABIT) / 8,
    }
  }

  /** Checks work against the terms of the consent's newest token, even if the work was assigned under an older token. */
  #check(consent: Consent, question: WorkRequest): ConsentPermissions {
    const { held, state } = consent
    const closed = getWorkRefusalCode(state, this.#clock.now())
    if (closed !== null) throw consentError(closed, `the consent ${consent.id} is ${state.phase}`)
    if (held === null) throw consentError('consent/unknown', `the token of ${consent.id} is damaged`)
    checkValidityPeriod(held.claims, this.#clock.now())
    assertConsentCoversWork(held.claims, question)
    return held.claims.permissions
  }
}
