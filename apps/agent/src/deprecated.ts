// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link checkDataCompatibility}. */
export { checkDataCompatibility as tryData } from './agent.ts'
/** @deprecated Use {@link waitingForLeaseError}. */
export { waitingForLeaseError as waiting } from '@askee/recovery/node'
/** @deprecated Use {@link PreflightProblem}. */
export type { PreflightProblem as Hindrance } from './runtime/preflight.ts'
/** @deprecated Use {@link runPreflightChecks}. */
export { runPreflightChecks as findHindrances } from './runtime/preflight.ts'
/** @deprecated Use {@link DEFAULT_AGENT_INIT}. */
export { DEFAULT_AGENT_INIT as DEFAULT_INIT } from './runtime/init.ts'
/** @deprecated Use {@link DatabaseMismatch}. */
export type { DatabaseMismatch as FoundDatabase } from '@askee/recovery/node'
/** @deprecated Use {@link AcceptRestoredDataInit}. */
export type { AcceptRestoredDataInit as RestoredInit } from '@askee/recovery/node'
/** @deprecated Use {@link RestoredNode}. */
export type { RestoredNode as RestoredAll } from '@askee/recovery/node'
/** @deprecated Use {@link restoreNode}. */
export { restoreNode as restoreAll } from '@askee/recovery/node'
/** @deprecated Use {@link RestoreNodeInit}. */
export type { RestoreNodeInit as RestoreAllInit } from '@askee/recovery/node'
/** @deprecated Use {@link acceptRestoredData}. */
export { acceptRestoredData as acceptRestored } from '@askee/recovery/node'
/** @deprecated Use {@link restoreKeyBackup}. */
export { restoreKeyBackup as restoreBackup } from '@askee/recovery/node'
/** @deprecated Use {@link runAsStandby}. */
export { runAsStandby as standBy } from '@askee/recovery/node'
/** @deprecated Use {@link AcceptRestoredDataResult}. */
export type { AcceptRestoredDataResult as AcceptedState } from '@askee/recovery/node'
/** @deprecated Use {@link KeyRestoreInit}. */
export type { KeyRestoreInit as RestoreInit } from '@askee/recovery/node'
/** @deprecated Use {@link RunAsStandbyInit}. */
export type { RunAsStandbyInit as StandByInit } from '@askee/recovery/node'
/** @deprecated Use {@link FaultInjectionWrappers}. */
export type { FaultInjectionWrappers as AgentDecorators } from './features/compute/service.ts'
/** @deprecated Use {@link AGENT_VERSION}. */
export { AGENT_VERSION as VERSION } from './version.ts'
/** @deprecated Use {@link isDataDirectoryLocked}. */
export { isDataDirectoryLocked as isInUse } from '@askee/data-directory'
