// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
// The entry point `@askee/consent/machine`, with the aliases of its renamed exports.
export * from '../life/machine.ts'
/** @deprecated Use {@link INITIAL_CONSENT_STATE}. */
export { INITIAL_CONSENT_STATE as UNKNOWN } from '../life/machine.ts'
/** @deprecated Use {@link getWorkRefusalCode}. */
export { getWorkRefusalCode as closedBecause } from '../life/machine.ts'
/** @deprecated Use {@link isGrantedOrSuspended}. */
export { isGrantedOrSuspended as isGiven } from '../life/machine.ts'
/** @deprecated Use {@link allowsWork}. */
export { allowsWork as isOpen } from '../life/machine.ts'
/** @deprecated Use {@link allowsReliabilityReports}. */
export { allowsReliabilityReports as isTold } from '../life/machine.ts'
/** @deprecated Use {@link transitionConsent}. */
export { transitionConsent as step } from '../life/machine.ts'
