import { createRequire } from 'node:module'
import type { Logger } from '../ports/logger.ts'

/** Field names whose values are redacted in the first two levels of a log entry. */
const REDACTED = ['token', 'secret', 'privateKey', 'seed', 'passphrase', 'authorization']

/**
 * Creates a logger that writes JSON lines to a file descriptor. The default is standard error, because standard output
 * is for data.
 * @param level minimum level: debug, info, warn, error or silent
 */
export function createLogger(level: string, fields: object = {}, fd = 2): Logger {
  // Loaded lazily, because importing pino takes a tenth of a short command's start-up time.
  const pino: typeof import('pino').default = createRequire(import.meta.url)('pino')
  const paths = REDACTED.flatMap((name) => [name, `*.${name}`])
  return pino(
    { level, base: fields, redact: { paths, censor: '[redacted]' } },
    pino.destination({ dest: fd, sync: true }),
  )
}

/** A logger that writes nothing. */
export const silentLogger: Logger = {
  debug() {},
  info() {},
  warn() {},
  error() {},
  child: () => silentLogger,
}
