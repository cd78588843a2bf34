// The entry point `@askee/consent/machine`, with the aliases of its renamed exports.
import { inferWording } from '../src/life/clauses.ts'
import { type ConsentClause, listClauses } from '../src/life/lines.ts'
import { isGrantedOrSuspended } from '../src/life/machine.ts'
import type { ConsentState, GrantedTerms } from '../src/life/state.ts'

export * from '../src/life/machine.ts'
export {
  /** @deprecated */ allowsWork as isOpen,
  /** @deprecated */ getWorkRefusalCode as closedBecause,
  /** @deprecated */ INITIAL_CONSENT_STATE as UNKNOWN,
  /** @deprecated */ isGrantedOrSuspended as isGiven,
  /** @deprecated */ transitionConsent as step,
} from '../src/life/machine.ts'
export { /** @deprecated */ allowsReliabilityReports as isTold }

function allows(given: GrantedTerms, clause: ConsentClause): boolean {
  return (given.clauses?.[given.textDigest] ?? listClauses(inferWording(given))).includes(clause)
}

/** @deprecated Use the consent's `clauses`. */
export function allowsReliabilityReports(state: ConsentState): boolean {
  return isGrantedOrSuspended(state) && allows(state.given, 'reliability-reports')
}

/** @deprecated Use the consent's `clauses`. */
export function allowsZoneNotices(state: ConsentState): boolean {
  return isGrantedOrSuspended(state) && allows(state.given, 'zone-notices')
}

/** @deprecated Use the consent's `clauses`. */
export function coversRecoveryFragments(given: GrantedTerms): boolean {
  return allows(given, 'recovery-fragments')
}
