/** The suite that every adapter of the Executor port must pass, and the small tasks it is made of. */

export type { MakeExecutor } from './acceptance-control.ts'
export { countdown } from './acceptance-stepwise.ts'
export * from './deprecated.ts'
export { executorAcceptance } from './executor-acceptance.ts'
export * from './run.ts'
export * from './trap-cases.ts'
export * from './wat.ts'
