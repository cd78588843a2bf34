/** The node agent. `startAgent` starts one; everything else communicates with it through the control API. */

export { hasPublicAddress, isPrivateHost } from '@askee/network'
export { type Agent, type AgentDecorators, checkDataCompatibility, startAgent } from './agent.ts'
export * from './deprecated.ts'
export {
  type AcceptedState,
  acceptRestored,
  type FoundDatabase,
  type RestoredInit,
} from './features/recovery/accept-restored.ts'
export { waitingForLeaseError } from './features/recovery/backup-state.ts'
export { type RestoreInit, restoreBackup } from './features/recovery/key-backup.ts'
export { type RestoreAllInit, type RestoredAll, restoreAll } from './features/recovery/restore.ts'
export { type StandByInit, standBy } from './features/recovery/standby.ts'
export {
  changeDevicePassphrase,
  type DeviceKeyChoice,
  readSecretFile,
  unlockWithPassphraseFile,
} from './runtime/device-key.ts'
export type { AgentEnvironment } from './runtime/environment.ts'
export { eraseData, isDataDirectory, isInUse } from './runtime/erase-data.ts'
export { type AgentInit, DEFAULT_INIT } from './runtime/init.ts'
export { agentPaths } from './runtime/paths.ts'
export { type PreflightProblem, runPreflightChecks } from './runtime/preflight.ts'
export { VERSION } from './version.ts'
