import { type Clock, isExpiryInDoubt } from '@askee/core'
import { consentError } from '../errors.ts'
import type { ConsentGate, CoveringConsent, WorkRequest } from '../gate.ts'
import type { ConsentPermissions } from '../terms.ts'
import { assertConsentCoversWork } from '../token/scope.ts'
import { checkValidityPeriod } from '../token/verify.ts'
import { type Consent, type ConsentIndex, getClauses, getTokenIds } from './consents.ts'
import { getWorkRefusalCode, isGrantedOrSuspended } from './machine.ts'

const GIGABYTE = 1e9
const MEGABIT = 1e6

/** Creates the gate over the consents that this machine's owner granted. */
export function createLocalGate(consents: ConsentIndex, clock: Clock): ConsentGate {
  /** Checks work against the terms of the consent's newest token, even if the work was assigned under an older token. */
  function checkWork({ id, newest, state }: Consent, work: WorkRequest): ConsentPermissions {
    const refusal = getWorkRefusalCode(state, clock.now())
    // The worker then keeps the consent's results and checkpoints.
    if (isGrantedOrSuspended(state) && isExpiryInDoubt(clock, state.given.expires))
      throw consentError('consent/suspended', `the consent ${id} has expired, unless the clock is wrong`)
    if (refusal !== null) throw consentError(refusal, `the consent ${id} is ${state.phase}`)
    if (newest === null) throw consentError('consent/unknown', `the token of ${id} is damaged`)
    checkValidityPeriod(newest.claims, clock.now())
    assertConsentCoversWork(newest.claims, work)
    return newest.claims.permissions
  }

  return {
    covering(work) {
      let longest: CoveringConsent | undefined
      for (const consent of consents.all()) {
        if (consent.newest === null || consent.newest.claims.audience !== work.requester) continue
        const { claims, token } = consent.newest
        if (longest !== undefined && claims.expires <= longest.claims.expires) continue
        try {
          checkWork(consent, work)
          const clauses = getClauses(consent)
          longest = {
            claims,
            token,
            conduct: clauses.includes('reliability-reports') ? 'told' : 'kept',
            allowsNotices: clauses.includes('zone-notices'),
          }
        } catch {
          // Another consent may cover the work.
        }
      }
      return longest
    },
    check(consentId, work) {
      const consent = consents.ofToken(consentId)
      if (consent === undefined) throw consentError('consent/unknown', `no consent ${consentId} is held here`)
      return checkWork(consent, work)
    },
    hasEnded(consentId) {
      const phase = consents.ofToken(consentId)?.state.phase
      return phase === 'revoked' || phase === 'expired'
    },
    limitsOf(consentId) {
      const consent = consents.ofToken(consentId)
      if (consent === undefined) return undefined
      // A consent with a damaged token allows nothing.
      const resources = consent.newest?.claims.permissions.resources
      return {
        consent: consent.id,
        requester: consent.manifest.requester,
        tokens: getTokenIds(consent.state),
        clauses: getClauses(consent),
        storageBytes: (resources?.storageGbMax ?? 0) * GIGABYTE,
        bytesPerSecond: ((resources?.bandwidthMbpsMax ?? 0) * MEGABIT) / 8,
      }
    },
  }
}
