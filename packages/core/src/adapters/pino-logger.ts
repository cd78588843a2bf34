import { writeSync } from 'node:fs'
import { createRequire } from 'node:module'
import type { Logger } from '../ports/logger.ts'

/** Names of log fields whose values are redacted, both at the top level of a log entry and one level below. */
const REDACTED = ['token', 'secret', 'privateKey', 'seed', 'passphrase', 'authorization']
/** Delay before retrying a write to a full non-blocking pipe. */
const PIPE_RETRY_MS = 5

/**
 * Creates a logger that writes JSON lines to a file descriptor. It writes to standard error by default, because standard
 * output is reserved for a command's results.
 * @param level minimum level: debug, info, warn, error or silent
 */
export function createLogger(level: string, fields: object = {}, fd = 2): Logger {
  // Loaded lazily, because importing pino takes a tenth of a short command's start-up time.
  const pino: typeof import('pino').default = createRequire(import.meta.url)('pino')
  const paths = REDACTED.flatMap((name) => [name, `*.${name}`])
  return pino(
    { level, base: fields, redact: { paths, censor: '[redacted]' } },
    { write: (line) => writeOrDrop(fd, line) },
  )
}

/**
 * Writes a line synchronously and drops it on failure, so that a full disk or a closed terminal cannot crash the
 * process. pino's own destination would throw, or buffer without limit.
 */
function writeOrDrop(fd: number, line: string): void {
  let rest: Uint8Array = Buffer.from(line)
  while (rest.byteLength > 0) {
    try {
      rest = rest.subarray(writeSync(fd, rest))
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EAGAIN') return
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, PIPE_RETRY_MS)
    }
  }
}

export const silentLogger: Logger = {
  debug() {},
  info() {},
  warn() {},
  error() {},
  child: () => silentLogger,
}
