export type {
  /** @deprecated */ TestExecutorFactory as MakeExecutor,
} from '../src/testing/acceptance-control.ts'
export { /** @deprecated */ buildCountdownTask as countdown } from '../src/testing/acceptance-stepwise.ts'
export {
  /** @deprecated */ registerExecutorTests as executorAcceptance,
} from '../src/testing/executor-acceptance.ts'
export {
  /** @deprecated */ buildExecutionRequest as requestOf,
  /** @deprecated */ DEFAULT_TEST_LIMITS as LIMITS,
  /** @deprecated */ executeToOutcome as outcomeOf,
  /** @deprecated */ formatOutcome as told,
  /** @deprecated */ type RequestOverrides as RequestChanges,
} from '../src/testing/run.ts'
export {
  /** @deprecated */ buildInstrumentedTask as task,
  /** @deprecated */ buildManuallyMeteredTask as countedTask,
  /** @deprecated */ buildTaskFromInstructions as runTask,
  /** @deprecated */ compileWatText as wat,
  /** @deprecated */ type TaskModuleSource as TaskText,
} from '../src/testing/wat.ts'
