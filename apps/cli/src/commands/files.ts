import { writeFile } from 'node:fs/promises'
import { toFileError } from '@askee/core'
import { decodeText, escapeTerminalText } from '@askee/core/text'
import { readFileArgument } from '@askee/jobs'
import { printNote } from '../terminal/output.ts'

export { createUnreadableFileError, readFileArgument } from '@askee/jobs'

/** Reads a text file that the command line names, in any encoding that Windows programs save. */
export async function readTextArgument(path: string): Promise<string> {
  const guessed = `${escapeTerminalText(path)} is not in UTF-8, and is read as Windows-1252`
  return decodeText(await readFileArgument(path), undefined, () => printNote(guessed))
}

/**
 * Writes a file that the command line names.
 * @throws AskeeError `file/*`. The message includes the path, because Node's own error for a full disk does not
 */
export async function writeFileArgument(path: string, content: string | Uint8Array): Promise<void> {
  await writeFile(path, content).catch((error: unknown) => {
    throw toFileError(error, path) ?? error
  })
}
