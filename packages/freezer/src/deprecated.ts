/** @deprecated Use {@link restorePriority}. */

/** @deprecated Use {@link TaskProcess}. */
/** @deprecated Use {@link InputSourceStatus}. */
/** @deprecated Use {@link TaskHandle}. */
export type {
  InputSourceStatus as InputSight,
  TaskHandle as TaskHold,
  TaskProcess as HeldProcess,
} from './messages.ts'
/** @deprecated Use {@link SIMULATED_INPUT_SIGNAL}. */
export { SIMULATED_INPUT_SIGNAL as TOUCH } from './messages.ts'
export { restorePriority as hurry } from './restore-priority.ts'
