/**
 * Decides whether this machine works now. A state machine combines the user's override with reports about consents, safety and
 * rules. It returns which tasks may run, the machine's overall state, and the reasons for that state.
 */

export * from './back-off.ts'
export {
  evaluateRules,
  listMeasuredRules,
  type ObservedSignals,
  observeSignals,
  type RuleEvaluation,
} from './conditions.ts'
export { createGovernor, type Governor, type GovernorComponents } from './governor.ts'
export * from './history.ts'
export { initialGovernorState, stepGovernorState } from './machine.ts'
export * from './state.ts'
export { computeTransferAllowance, evaluateTrafficCap } from './traffic.ts'
export { computeVerdict } from './verdict.ts'
