import { readdirSync, type Stats, statSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { isAbsolute, resolve } from 'node:path'
import { fileErrorReason, orUndefined } from '@askee/core'
import { escapeTerminalText } from '@askee/core/text'
import { createUnreadableFileError, usageError } from '../errors.ts'

/**
 * Reads a file that the user names.
 * @throws AskeeError `cli/usage` with the path and the cause
 */
export async function readFileArgument(path: string): Promise<Uint8Array> {
  const bytes = await readFile(path).catch((error: unknown) => {
    throw createUnreadableFileError(path, error)
  })
  // A small file shares its buffer with others. A large one, such as an interpreter, needs no copy.
  return bytes.byteLength === bytes.buffer.byteLength ? new Uint8Array(bytes.buffer) : new Uint8Array(bytes)
}

/** Like `statSync`, but returns undefined for a path that is missing or inaccessible. */
export function tryStat(path: string): Stats | undefined {
  return orUndefined(() => statSync(path, { throwIfNoEntry: false }))
}

/** The names in a folder. @throws AskeeError `cli/usage` */
export function listFolder(folder: string): string[] {
  try {
    return readdirSync(folder)
  } catch (error) {
    throw usageError(`cannot read the folder ${escapeTerminalText(folder)}: ${fileErrorReason(error)}`)
  }
}

/** Makes a path start at `root`. If that is the working directory, it keeps the spelling that messages show. */
export function fromRoot(root: string, path: string): string {
  return root === '.' || isAbsolute(path) ? path : resolve(root, path)
}
