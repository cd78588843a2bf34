// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link formatOutcome}. */
export { formatOutcome as told } from './run.ts'
/** @deprecated Use {@link buildCountdownTask}. */
export { buildCountdownTask as countdown } from './acceptance-stepwise.ts'
/** @deprecated Use {@link DEFAULT_TEST_LIMITS}. */
export { DEFAULT_TEST_LIMITS as LIMITS } from './run.ts'
/** @deprecated Use {@link RequestOverrides}. */
export type { RequestOverrides as RequestChanges } from './run.ts'
/** @deprecated Use {@link buildExecutionRequest}. */
export { buildExecutionRequest as requestOf } from './run.ts'
/** @deprecated Use {@link executeToOutcome}. */
export { executeToOutcome as outcomeOf } from './run.ts'
/** @deprecated Use {@link compileWatText}. */
export { compileWatText as wat } from './wat.ts'
/** @deprecated Use {@link TaskModuleSource}. */
export type { TaskModuleSource as TaskText } from './wat.ts'
/** @deprecated Use {@link buildInstrumentedTask}. */
export { buildInstrumentedTask as task } from './wat.ts'
/** @deprecated Use {@link buildManuallyMeteredTask}. */
export { buildManuallyMeteredTask as countedTask } from './wat.ts'
/** @deprecated Use {@link buildTaskFromInstructions}. */
export { buildTaskFromInstructions as runTask } from './wat.ts'
/** @deprecated Use {@link registerExecutorTests}. */
export { registerExecutorTests as executorAcceptance } from './executor-acceptance.ts'
/** @deprecated Use {@link TestExecutorFactory}. */
export type { TestExecutorFactory as MakeExecutor } from './acceptance-control.ts'
