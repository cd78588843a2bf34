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
/** @deprecated Use {@link DatabaseFinding}. */
export type { DatabaseFinding as FoundDatabase } from '../../../packages/recovery/src/node/accept-restored.ts'
/** @deprecated Use {@link AcceptRestoredInit}. */
export type { AcceptRestoredInit as RestoredInit } from '../../../packages/recovery/src/node/accept-restored.ts'
/** @deprecated Use {@link RestoredNode}. */
export type { RestoredNode as RestoredAll } from '../../../packages/recovery/src/node/restore.ts'
/** @deprecated Use {@link restoreNode}. */
export { restoreNode as restoreAll } from '../../../packages/recovery/src/node/restore.ts'
/** @deprecated Use {@link RestoreNodeInit}. */
export type { RestoreNodeInit as RestoreAllInit } from '../../../packages/recovery/src/node/restore.ts'
/** @deprecated Use {@link acceptRestoredData}. */
export { acceptRestoredData as acceptRestored } from '../../../packages/recovery/src/node/accept-restored.ts'
/** @deprecated Use {@link restoreKeyBackup}. */
export { restoreKeyBackup as restoreBackup } from '../../../packages/recovery/src/node/key-backup.ts'
/** @deprecated Use {@link runAsStandby}. */
export { runAsStandby as standBy } from '../../../packages/recovery/src/node/standby.ts'
