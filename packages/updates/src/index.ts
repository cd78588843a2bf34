/**
 * Finds and verifies releases with The Update Framework (TUF). Threshold signatures authenticate the maintainers, so
 * the repository is only a folder of static files and need not be trusted.
 */

export { compareVersions } from '@askee/core'
export type { UpdateErrorCode } from './errors.ts'
export {
  openReleaseClient,
  type Release,
  type ReleaseClient,
  type ReleaseClientInit,
  type ReleaseFile,
} from './releases.ts'
export { describeUpgradeSteps } from './upgrade-steps.ts'
