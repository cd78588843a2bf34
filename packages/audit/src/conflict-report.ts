import { type Checkpoint, LOG_NAME_PATTERN, type NoteSigner, signCheckpoint } from './checkpoint.ts'
import type { AuditLog } from './log.ts'

const RIVAL_PREFIX = 'rival '

/**
 * Signs a node's report that another computer uses its identity with the log `rival`. The node's own log is `name`.
 * The report is a checkpoint of no entries, so it contradicts no history.
 */
export function signConflictReport(signer: NoteSigner, log: AuditLog, name: string, rival: string): string {
  return signCheckpoint(signer, { log: name, size: 0, root: log.root(0), extensions: [RIVAL_PREFIX + rival] })
}

/** The other computer's log if the checkpoint is a conflict report, and otherwise undefined. */
export function rivalLogOf({ size, extensions: [line] }: Checkpoint): string | undefined {
  if (size !== 0 || !line?.startsWith(RIVAL_PREFIX)) return undefined
  const rival = line.slice(RIVAL_PREFIX.length)
  return LOG_NAME_PATTERN.test(rival) ? rival : undefined
}
