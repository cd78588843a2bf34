// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link InputSourceStatus}. */
export type { InputSourceStatus as InputSight } from './messages.ts'
/** @deprecated Use {@link TaskHandle}. */
export type { TaskHandle as TaskHold } from './messages.ts'
/** @deprecated Use {@link TaskProcess}. */
export type { TaskProcess as HeldProcess } from './messages.ts'
/** @deprecated Use {@link SIMULATED_INPUT_SIGNAL}. */
export { SIMULATED_INPUT_SIGNAL as TOUCH } from './messages.ts'
/** @deprecated Use {@link restorePriority}. */
export { restorePriority as hurry } from './restore-priority.ts'
