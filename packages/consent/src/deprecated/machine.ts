// The entry point `@askee/consent/machine`, with the aliases of its renamed exports.
export * from '../life/machine.ts'
export {
  /** @deprecated */ allowsReliabilityReports as isTold,
  /** @deprecated */ allowsWork as isOpen,
  /** @deprecated */ getWorkRefusalCode as closedBecause,
  /** @deprecated */ INITIAL_CONSENT_STATE as UNKNOWN,
  /** @deprecated */ isGrantedOrSuspended as isGiven,
  /** @deprecated */ transitionConsent as step,
} from '../life/machine.ts'
