/** The acceptance suite that every Executor must pass, and helpers that build small test tasks. */

export type { TestExecutorFactory } from './acceptance-control.ts'
export { buildCountdownTask } from './acceptance-stepwise.ts'
export { registerExecutorTests } from './executor-acceptance.ts'
export * from './run.ts'
export * from './trap-cases.ts'
export * from './wat.ts'
