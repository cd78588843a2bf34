import { createHash } from 'node:crypto'
import { win32 } from 'node:path'

const PIPE = /^[\\/]{2}[.?][\\/]pipe[\\/]/i
const DIGITS = 32

/**
 * Returns the address to listen on or connect to for a control socket's path. On Windows, where Node has no socket
 * files, this is a named pipe derived from the path. A pipe's name is returned unchanged.
 */
export function controlAddress(path: string, platform: NodeJS.Platform = process.platform): string {
  if (platform !== 'win32' || PIPE.test(path)) return path
  // Windows paths are case-insensitive, so every spelling must give the same pipe.
  const spelling = win32.resolve(path).toLowerCase()
  const digest = createHash('sha256').update(spelling).digest('hex')
  return `\\\\.\\pipe\\askee-${digest.slice(0, DIGITS)}`
}
