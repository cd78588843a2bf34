import { createHash } from 'node:crypto'
import { win32 } from 'node:path'

const PIPE = /^[\\/]{2}[.?][\\/]pipe[\\/]/i
const DIGITS = 32

/**
 * Converts a control socket's path to the address to listen on or connect to. On Windows, where Node has no socket files, the
 * address is a named pipe derived from the path. Any other system uses the path itself. A path that already names a pipe is
 * returned unchanged.
 */
export function controlAddress(path: string, platform: NodeJS.Platform = process.platform): string {
  if (platform !== 'win32' || PIPE.test(path)) return path
  // Windows paths are case-insensitive, so every spelling must give the same pipe.
  const spelling = win32.resolve(path).toLowerCase()
  const digest = createHash('sha256').update(spelling).digest('hex')
  return `\\\\.\\pipe\\askee-${digest.slice(0, DIGITS)}`
}
