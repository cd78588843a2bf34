import { existsSync } from 'node:fs'
import { errorText } from '@askee/core'
import {
  activateNextVersion,
  detectInstallation,
  resolveVersionFolders,
  updateFailureReportFile,
} from '@askee/updates/install'
import { printNote } from '../terminal/output.ts'
import { runUnderSupervisor } from './supervise.ts'

/**
 * Restarts the agent in this process, keeping its pid. If a new version was downloaded and passes its trial run, the agent
 * restarts in that version. Call this after the agent has stopped.
 * @param stopping cancels the restart
 */
export async function restartAgent(data: string, stopping: AbortSignal): Promise<void> {
  const program = process.argv[1] ?? ''
  const args = process.argv.slice(2)
  const installation = detectInstallation(program)
  const folders = resolveVersionFolders(installation.command)
  if (installation.kind === 'npm' && existsSync(folders.next)) {
    printNote('trying the new version; the previous one is kept until it has run')
    try {
      await activateNextVersion(folders, data, args)
    } catch (error) {
      printNote(errorText(error))
      recordFailure(data, error)
    }
  }
  if (!stopping.aborted) execAskeeCommand(args)
}

/** Replaces this process with another `askee` command. */
export function execAskeeCommand(args: readonly string[]): never {
  const program = process.argv[1] ?? ''
  if (process.platform === 'win32' || process.execve === undefined)
    return runUnderSupervisor([program, ...args])
  // Run the script instead of this Node executable, because the new version may include another Node.
  return process.execve(program, [program, ...args], process.env)
}

/** Writes the error to the failure file. If that fails, the error is only printed, so that the agent still restarts. */
function recordFailure(data: string, error: unknown): void {
  try {
    updateFailureReportFile.write(data, error)
  } catch (writeError) {
    printNote(errorText(writeError))
  }
}
