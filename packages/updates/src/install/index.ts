/** Installs a verified release beside the running one, tries it, and rolls it back if it fails. */

export {
  type AskeeInstallation,
  detectInstallation,
  findTufRoot,
  manualInstallCommand,
  releaseFileName,
  storedTufRootPath,
} from './installation.ts'
export {
  activateNextVersion,
  activateWithoutAgent,
  resolveVersionFolders,
  stageNextVersion,
  updateFailureReportFile,
  type VersionFolders,
} from './next.ts'
