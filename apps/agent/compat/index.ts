export { /** @deprecated */ isDataDirectoryLocked as isInUse } from '@askee/data-directory'
export {
  /** @deprecated */ type AcceptRestoredDataInit as RestoredInit,
  /** @deprecated */ type AcceptRestoredDataResult as AcceptedState,
  /** @deprecated */ acceptRestoredData as acceptRestored,
  /** @deprecated */ type DatabaseMismatch as FoundDatabase,
  /** @deprecated */ type KeyRestoreInit as RestoreInit,
  /** @deprecated */ type RestoredNode as RestoredAll,
  /** @deprecated */ type RestoreNodeInit as RestoreAllInit,
  /** @deprecated */ type RunAsStandbyInit as StandByInit,
  /** @deprecated */ restoreKeyBackup as restoreBackup,
  /** @deprecated */ restoreNode as restoreAll,
  /** @deprecated */ runAsStandby as standBy,
  /** @deprecated */ waitingForLeaseError as waiting,
} from '@askee/recovery/node'
export { /** @deprecated */ checkDataCompatibility as tryData } from '../src/agent.ts'
export type {
  /** @deprecated */ FaultInjectionWrappers as AgentDecorators,
} from '../src/runtime/context.ts'
export { /** @deprecated */ DEFAULT_AGENT_INIT as DEFAULT_INIT } from '../src/runtime/init.ts'
export {
  /** @deprecated */ type PreflightProblem as Hindrance,
  /** @deprecated */ runPreflightChecks as findHindrances,
} from '../src/runtime/preflight.ts'
export { /** @deprecated */ AGENT_VERSION as VERSION } from '../src/version.ts'
