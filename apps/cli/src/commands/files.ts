import { writeFile } from 'node:fs/promises'
import { toFileError } from '@askee/core'

export { createUnreadableFileError, readFileArgument } from '@askee/jobs'

/**
 * Writes a file that the command line names.
 * @throws AskeeError `file/*`. The message includes the path, because Node's own error for a full disk does not
 */
export async function writeFileArgument(path: string, content: string | Uint8Array): Promise<void> {
  await writeFile(path, content).catch((error: unknown) => {
    throw toFileError(error, path) ?? error
  })
}
