import { closeSync, constants, fstatSync, openSync, readFileSync } from 'node:fs'

/**
 * Reads a file together with its owner, who is responsible for the content. Whoever owns the folder can exchange the file at any moment,
 * so both come from one descriptor, and a symbolic link is refused.
 */
export function readOwnedFile(path: string): { readonly text: string; readonly uid: number } {
  const descriptor = openSync(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK)
  try {
    return { text: readFileSync(descriptor, 'utf8'), uid: fstatSync(descriptor).uid }
  } finally {
    closeSync(descriptor)
  }
}
