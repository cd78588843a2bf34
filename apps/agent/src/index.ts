export { hasPublicAddress, isPrivateHost } from '@askee/network'
/** The node agent. `startAgent` starts one; everything else communicates with it through the control API. */
export { type Agent, type AgentDecorators, startAgent, tryData } from './agent.ts'
export {
  type AcceptedState,
  acceptRestored,
  type FoundDatabase,
  type RestoredInit,
} from './features/recovery/accept-restored.ts'
export { waiting } from './features/recovery/backup-state.ts'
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
export { findHindrances, type Hindrance } from './runtime/preflight.ts'
export { VERSION } from './version.ts'
