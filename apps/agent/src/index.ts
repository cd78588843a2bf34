export { hasPublicAddress, isPrivateHost } from '@askee/network'
/** Floor 9: the node agent. `startAgent` is the composition root; the control API is how everything else talks to it. */
export { type Agent, type AgentDecorators, startAgent, tryData } from './agent.ts'
export { type RestoreInit, restoreBackup } from './backup.ts'
export {
  changeDevicePassphrase,
  type DeviceKeyChoice,
  readSecretFile,
  unlockWithPassphraseFile,
} from './device-key.ts'
export type { AgentEnvironment } from './environment.ts'
export { eraseData, isDataDirectory, isInUse } from './erase-data.ts'
export { findHindrances, type Hindrance } from './hindrances.ts'
export { type AgentInit, DEFAULT_INIT } from './init.ts'
export { agentPaths } from './paths.ts'
export { waiting } from './recovery/kept.ts'
export { type RestoreAllInit, type RestoredAll, restoreAll } from './recovery/restore.ts'
export { type StandByInit, standBy } from './recovery/stand-by.ts'
export {
  type AcceptedState,
  acceptRestored,
  type FoundDatabase,
  type RestoredInit,
} from './restored.ts'
export { VERSION } from './version.ts'
