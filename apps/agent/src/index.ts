/** The node agent. `startAgent` starts one; everything else communicates with it through the control API. */

export {
  agentPaths,
  changeDevicePassphrase,
  type DeviceKeyChoice,
  eraseData,
  isAgentFile,
  isDataDirectory,
  isDataDirectoryLocked,
  readSecretFile,
  retainSecretFile,
  unlockWithPassphraseFile,
} from '@askee/data-directory'
export { hasPublicAddress, isPrivateHost } from '@askee/network'
export {
  type AcceptRestoredDataInit,
  type AcceptRestoredDataResult,
  acceptRestoredData,
  type DatabaseMismatch,
  type KeyRestoreInit,
  type RestoredNode,
  type RestoreNodeInit,
  type RunAsStandbyInit,
  repairData,
  restoreKeyBackup,
  restoreNode,
  runAsStandby,
  waitingForLeaseError,
} from '@askee/recovery/node'
export { type Agent, checkDataCompatibility, type FaultInjectionWrappers, startAgent } from './agent.ts'
export type { PracticeReport, PracticeSetup } from './features/practice/process.ts'
export { isOpenedByAnotherUser } from './http/foreign-connection.ts'
export { shrinkBallast } from './runtime/ballast.ts'
export { type AgentEnvironment, type ScriptedActivity, systemEnvironment } from './runtime/environment.ts'
export { type AgentInit, DEFAULT_AGENT_INIT } from './runtime/init.ts'
export { type PreflightProblem, runPreflightChecks } from './runtime/preflight.ts'
export { AGENT_VERSION } from './version.ts'
